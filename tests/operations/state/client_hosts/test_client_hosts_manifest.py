"""The four flags for etcd change in the manifest of an API server, and nothing else does."""

import pytest
import yaml

from etcd_cluster.etcd.kubeadm import FILE_FLAGS
from etcd_cluster.operations.state.client_hosts.manifest import ManifestError, etcd_flags, with_flags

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
