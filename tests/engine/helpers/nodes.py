"""Real control plane nodes on container machines: kubeadm, the kubelet, containerd and runc. See docs/lab.md."""

import json
import re
import shlex
import subprocess
import sys
from base64 import b64decode
from collections.abc import Iterator
from contextlib import contextmanager
from tempfile import NamedTemporaryFile
from typing import Any

import yaml

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.members import wait_until
from tests.engine.helpers.stack import PROJECT

VERSION = "1.34.0"
NEXT_VERSION = "1.34.3"
PKI = "/etc/kubernetes/pki"
MANIFESTS = "/etc/kubernetes/manifests"
API_SERVER = f"{MANIFESTS}/kube-apiserver.yaml"


def address(machines: Machines, node: str) -> str:
    return next(machine["address"] for machine in machines.machines if machine["name"] == node)


def endpoints(machines: Machines, *members: str) -> list[str]:
    return [f"https://{address(machines, member)}:2379" for member in members]


def logins(machines: Machines, *nodes: str) -> dict[str, dict[str, str]]:
    """The key `hosts` of a client on these machines."""
    members = machines.config("test")["members"]
    return {node: {key: members[node][key] for key in ("address", "host_key")} for node in nodes}


def install(machines: Machines, *nodes: str, version: str = VERSION) -> None:
    """Prepares these machines for kubeadm. A running kubelet keeps its version until it restarts."""
    lab("nodes", "--set", machines.name, "--kubernetes", version, *nodes)


def run(machines: Machines, node: str, command: str, seconds: int = 600) -> str:
    """Like `Machines.run`, with enough time for kubeadm."""
    return lab("machines", "exec", "--set", machines.name, node, f"timeout {seconds} bash -c {shlex.quote(command)}")


def init(machines: Machines, node: str, external_etcd: str = "{}", **keys: Any) -> None:
    """`kubeadm init` with the output `kubeadm_external_etcd`, or with a stacked etcd.

    `keys` are those of ClusterConfiguration. The lab has no load balancer: this node is the endpoint.
    """
    defaults = {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kind": "ClusterConfiguration",
        "kubernetesVersion": f"v{VERSION}",
        "controlPlaneEndpoint": f"{address(machines, node)}:6443",
    }
    text = yaml.safe_dump(defaults | yaml.safe_load(external_etcd) | keys)
    run(machines, node, f"printf %s {shlex.quote(text)} >kubeadm.yaml && kubeadm init --config kubeadm.yaml")


def join(machines: Machines, node: str, through: str) -> None:
    """`kubeadm join --control-plane`, with a new token and the certificates that the node `through` has now."""
    key = run(machines, through, "kubeadm certs certificate-key").strip()
    own = {"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "InitConfiguration", "certificateKey": key}
    text = yaml.safe_dump_all([own, cluster_configuration(machines, through)])
    upload = "kubeadm init phase upload-certs --upload-certs --config /run/upload.yaml"
    run(machines, through, f"printf %s {shlex.quote(text)} >/run/upload.yaml && {upload}")
    run(machines, node, run(machines, through, f"kubeadm token create --print-join-command --certificate-key {key}"))
    wait_until_ready(machines, node)


def upgrade(machines: Machines, node: str, *, first: bool = True) -> None:
    """Upgrades this node to NEXT_VERSION."""
    install(machines, node, version=NEXT_VERSION)
    wait_for_the_kubelets(machines, node)
    verb = f"apply --yes v{NEXT_VERSION}" if first else "node"
    run(machines, node, f"kubeadm upgrade {verb} && systemctl restart kubelet")


def wait_for_the_kubelets(machines: Machines, node: str) -> None:
    """A kubelet reports only to the API server of its own node. While that restarts, the node can become NotReady.

    The mark can still come until the kubelet has renewed its lease.
    """

    def renewals() -> set[str]:
        ask = "--namespace kube-node-lease get leases -o 'jsonpath={.items[*].spec.renewTime}'"
        return set(kubectl(machines, node, ask).split())

    before = renewals()
    wait_until("every kubelet renews its lease", lambda: not before & renewals())
    kubectl(machines, node, "wait nodes --all --for=condition=Ready --timeout=100s")


def kubectl(machines: Machines, node: str, arguments: str) -> str:
    """Asks the API server of this node."""
    return machines.run(node, f"kubectl --server https://{address(machines, node)}:6443 {arguments}")


def wait_until_ready(machines: Machines, node: str) -> None:
    ask = f"curl --silent --fail --insecure --max-time 5 https://{address(machines, node)}:6443/readyz"
    run(machines, node, f"until {ask}; do sleep 1; done", seconds=300)


def cluster_configuration(machines: Machines, node: str) -> dict[str, Any]:
    """The content of the ConfigMap `kubeadm-config`."""
    config_map = json.loads(kubectl(machines, node, "--namespace kube-system get configmap kubeadm-config -o json"))
    return yaml.safe_load(config_map["data"]["ClusterConfiguration"])


def config_maps(machines: Machines, node: str) -> set[str]:
    return set(kubectl(machines, node, "get configmaps -o 'jsonpath={.items[*].metadata.name}'").split())


def manifest(machines: Machines, node: str) -> str:
    return machines.run(node, f"cat {API_SERVER}")


def set_flag(machines: Machines, node: str, flag: str) -> None:
    """Gives a flag of the API server another value. The kubelet would also read the temporary file of `sed -i`."""
    name = flag.partition("=")[0]
    machines.run(node, f"sed 's|{name}=.*|{flag}|' {API_SERVER} >/etc/edited && mv /etc/edited {API_SERVER}")


def etcd_of_manifest(machines: Machines, node: str) -> dict[str, Any]:
    """The flags of the API server, in the form of the key `etcd` in ClusterConfiguration."""
    flags = dict(re.findall(r"--etcd-(\w+)=(\S+)", manifest(machines, node)))
    files = {f"{kind}File": flags[f"{kind}file"] for kind in ("ca", "cert", "key")}
    return {"external": {"endpoints": flags["servers"].split(","), **files}}


def process(machines: Machines, node: str) -> str:
    """The ID of the API server's process; empty if none runs."""
    return machines.attempt(node, "pgrep -x kube-apiserver").stdout


@contextmanager
def kubernetes_user(machines: Machines, *nodes: str) -> Iterator[dict[str, Any]]:
    """Asks /readyz and creates ConfigMaps all the time. Afterwards, the mapping has the report of that program."""
    [admin] = yaml.safe_load(machines.run(nodes[0], "cat /etc/kubernetes/admin.conf"))["users"]
    addresses = [address(machines, node) for node in nodes]
    report: dict[str, Any] = {}
    with NamedTemporaryFile(dir=PROJECT / ".lab", buffering=0) as pem:
        pem.writelines(b64decode(admin["user"][f"client-{part}-data"]) for part in ("certificate", "key"))
        argv = [PROJECT / "lab/run", sys.executable, "-m", "tests.engine.helpers.nodes_user", pem.name, *addresses]
        with subprocess.Popen(argv, cwd=PROJECT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as user:
            yield report
            report.update(json.loads(user.communicate(timeout=60)[0]))
