"""A stacked cluster of kubeadm: kubeadm makes certificates and manifests, and a script stands in for the kubelet."""

import json
import shutil
from pathlib import Path

import yaml

from tests.engine import adoption_clusters as former
from tests.engine.conftest import VERSION, Machines, lab
from tests.engine.stack import PROJECT

BIN = f"{former.SHARED}/bin"
PKI = "/etc/kubernetes/pki"
API_SERVER = "/etc/kubernetes/manifests/kube-apiserver.yaml"
CURL = "curl --silent --show-error --fail --insecure --max-time 20 --cert /root/admin.pem"
CONFIG_MAPS = "https://127.0.0.1:6443/api/v1/namespaces/default/configmaps"


def set_up(machines: Machines) -> None:
    """etcd on all machines, and an API server on m1."""
    programs = former.shared_folder(machines) / "bin"
    programs.mkdir()
    kubernetes = Path(lab("kubernetes").strip())
    release = PROJECT / ".cache/release" / VERSION
    for program in (kubernetes / "kubeadm", kubernetes / "kube-apiserver", release / "etcd", release / "etcdctl"):
        shutil.copy(program, programs)
    shutil.copy(Path(__file__).with_name("adoption_kubelet.sh"), programs / "kubelet")
    version = machines.run("m1", f"{BIN}/kubeadm version -o short").strip().partition("-")[0]
    for name in former.addresses(machines):
        former.write(machines, name, "/root/kubeadm.yaml", _configuration(machines, name, version))
    _phases(machines, "m1", "certs all", "kubeconfig super-admin", "control-plane apiserver")
    machines.run(
        "m1",
        f"""set -e; mkdir {former.PKI} {former.CLIENT}
        cp {PKI}/etcd/ca.* {former.PKI}; cp {PKI}/etcd/ca.crt {former.CLIENT}
        for kind in crt key; do cp {PKI}/apiserver-etcd-client.$kind {former.CLIENT}/client.$kind; done
        sed -n 's/ *client-.*-data: //p' /etc/kubernetes/super-admin.conf | base64 -d >/root/admin.pem
        mkdir -p {former.DEBIAN}; ln -s {BIN}/etcdctl {former.DEBIAN}""",
    )
    for name in former.addresses(machines):
        machines.run(name, f"mkdir -p {PKI}/etcd && cp {former.PKI}/ca.* {PKI}/etcd")
        _phases(machines, name, "certs etcd-server", "certs etcd-peer", "etcd local")
    former.on_all(machines, f"systemd-run --unit kubelet bash {BIN}/kubelet")
    former.wait_until_former_is_healthy(machines)


def _configuration(machines: Machines, name: str, version: str) -> str:
    api = {"apiVersion": "kubeadm.k8s.io/v1beta4"}
    node = {
        "kind": "InitConfiguration",
        "localAPIEndpoint": {"advertiseAddress": former.addresses(machines)[name]},
        "nodeRegistration": {"name": name, "criSocket": "unix:///run/none.sock"},
    }
    members = {"name": "initial-cluster", "value": former.cluster_options(machines, name)["initial-cluster"]}
    cluster = {
        "kind": "ClusterConfiguration",
        "kubernetesVersion": version,
        "etcd": {"local": {"extraArgs": [members]}},
    }
    return yaml.safe_dump_all([api | node, api | cluster])


def _phases(machines: Machines, name: str, *phases: str) -> None:
    machines.run(name, " && ".join(f"{BIN}/kubeadm init phase {phase} --config /root/kubeadm.yaml" for phase in phases))


def wait_for_api_server(machines: Machines) -> None:
    machines.run("m1", f"timeout 110 bash -c 'until {CURL} {CONFIG_MAPS}; do sleep 1; done'")


def restart_api_server(machines: Machines, change: str) -> None:
    """Runs this command while the API server is stopped."""
    stop = f"mv {API_SERVER} /root && while pgrep -x kube-apiserver; do sleep 0.3; done"
    machines.run("m1", f"{stop} && sleep 1 && {change} && mv /root/kube-apiserver.yaml {API_SERVER}")
    wait_for_api_server(machines)


def create_config_map(machines: Machines, name: str) -> None:
    body = json.dumps({"metadata": {"name": name}})
    machines.run("m1", f"{CURL} -H 'Content-Type: application/json' -d '{body}' {CONFIG_MAPS}")


def config_maps(machines: Machines) -> set[str]:
    return {item["metadata"]["name"] for item in json.loads(machines.run("m1", f"{CURL} {CONFIG_MAPS}"))["items"]}
