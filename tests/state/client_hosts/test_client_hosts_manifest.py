"""The four flags for etcd change in the manifest of an API server, and nothing else does."""

import pytest
import yaml

from etcd_cluster.etcd.kubeadm import FILE_FLAGS, PKI
from etcd_cluster.state.client_hosts.manifest import ManifestError, etcd_flags, paths_in_pod, with_flags

SERVERS = "https://192.0.2.1:2379,https://[2001:db8::2]:2379"
FLAGS = {"--etcd-servers": SERVERS, **FILE_FLAGS}
POD = """\
# Geändert für 東京: --etcd-servers=https://comment
spec:
  containers:
  - name: sidecar
    command: [proxy, --etcd-servers=https://sidecar]
  - name: kube-apiserver
{}    image: example.org/kube-apiserver:v1.34.0   # pinned
"""
SPELLINGS = {
    "kubeadm": "    command:\n    - kube-apiserver\n    - --etcd-cafile=/a\n    - --etcd-servers=https://old\n",
    "indented": "    command:\n        -   kube-apiserver\n        -   --etcd-servers=http://old # why\n",
    "quoted": "    command:\n    - 'kube-apiserver'\n    - \"--etcd-servers=https://a,https://b\"\n    - '--v=2'\n",
    "in one line": "    command: [kube-apiserver, --etcd-servers=https://old, --v=2]\n",
    "as args": "    command: [kube-apiserver]\n    args:\n    - --etcd-keyfile=/k\n    - --etcd-servers=https://old\n",
    "folded": "    command:\n    - >-\n      --etcd-servers=https://old\n    - --v=2\n",
    "twice": "    command:\n    - --etcd-servers=https://a\n    - --etcd-servers=https://b\n",
}


def without_flags(manifest: str) -> object:
    pod = yaml.safe_load(manifest)
    server = pod["spec"]["containers"][1]
    for key in server.keys() & {"command", "args"}:
        server[key] = [word for word in server[key] if word.partition("=")[0] not in FLAGS]
    return pod


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
@pytest.mark.parametrize("command", SPELLINGS.values(), ids=SPELLINGS)
def test_each_spelling_gets_the_flags_and_keeps_all_else(command: str, line_end: str) -> None:
    before = POD.format(command).replace("\n", line_end)
    after = with_flags(before, FLAGS)
    flags = etcd_flags(after)
    assert {*flags.pop("--etcd-servers").split(",")} == {*SERVERS.split(",")}
    assert flags == FILE_FLAGS
    assert without_flags(after) == without_flags(before)
    assert [line for line in before.splitlines(True) if "--etcd" not in line and ">-" not in line] == [
        line for line in after.splitlines(True) if "--etcd" not in line
    ]


def test_other_endpoints_change_one_line_and_the_same_ones_none() -> None:
    first = with_flags(POD.format(SPELLINGS["kubeadm"]), FLAGS)
    assert with_flags(first, FLAGS) == first
    assert with_flags(first, {"--etcd-servers": "https://new"}) == first.replace(SERVERS, "https://new")


@pytest.mark.parametrize(
    ("manifest", "problem"),
    [
        ("spec: [", "is not one valid YAML document"),
        ("a: 1\n---\nb: 2\n", "is not one valid YAML document"),
        ("", "has no flag --etcd-servers=URL"),
        (POD.format("    command: [sh, -c, 'kube-apiserver --etcd-servers=https://a']\n"), "has no flag"),
        (POD.format("    command: [--etcd-servers=https://a, --etcd-cafile, /a]\n"), "--etcd-cafile without '='"),
    ],
)
def test_a_manifest_whose_flags_cannot_be_set_is_named(manifest: str, problem: str) -> None:
    with pytest.raises(ManifestError, match=problem):
        etcd_flags(manifest)


SSL = "/etc/kubernetes/ssl"
LINKED = {PKI: SSL, f"{PKI}/etcd": f"{SSL}/etcd"}


@pytest.mark.parametrize(
    ("mounts", "real", "before", "after"),
    [
        ({PKI: PKI}, {}, "/old", PKI),
        ({f"{PKI}/": f"{PKI}/"}, {}, "/old", PKI),
        ({SSL: SSL}, LINKED, "/old", SSL),
        ({SSL: SSL}, LINKED, PKI, SSL),
        ({PKI: PKI}, LINKED, "/old", PKI),
        ({PKI: SSL}, LINKED, "/old", PKI),
        ({PKI: PKI, SSL: SSL}, LINKED, SSL, SSL),
        ({"/etc/kubernetes": "/etc/kubernetes"}, LINKED, PKI, PKI),
        ({SSL: SSL}, {}, "/old", None),
        ({PKI: SSL}, {}, PKI, None),
        ({PKI: PKI}, {f"{PKI}/etcd": "/elsewhere"}, "/old", None),
        ({PKI: PKI, f"{PKI}/etcd": "/elsewhere"}, {}, PKI, None),
        ({PKI: PKI, f"{PKI}/etcd/ca.crt": f"{PKI}/etcd/ca.crt"}, {}, PKI, None),
    ],
)
def test_the_paths_are_those_that_the_pod_sees(mounts: dict, real: dict, before: str, after: str | None) -> None:
    container = {
        "name": "kube-apiserver",
        "command": [f"{flag}={value.replace(PKI, before)}" for flag, value in FLAGS.items()],
        "volumeMounts": [{"name": place, "mountPath": place} for place in mounts],
    }
    volumes = [{"name": place, "hostPath": {"path": source}} for place, source in mounts.items()]
    manifest = yaml.safe_dump({"spec": {"containers": [container], "volumes": volumes}})
    assert paths_in_pod(manifest, real) == {
        flag: path.replace(PKI, after) for flag, path in FILE_FLAGS.items() if after
    }
