"""Control plane nodes with the real kubeadm and kube-apiserver, and a stand-in for the kubelet."""

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from tests.engine import adoption_clusters as former
from tests.engine.adoption_kubeadm import API_SERVER, BIN, CONFIG_MAPS, CURL, PKI
from tests.engine.conftest import Machines, lab
from tests.engine.stack import PROJECT

COMMON = "ca.crt ca.key sa.key sa.pub front-proxy-ca.crt front-proxy-ca.key"


def kubeadm_init(machines: Machines, nodes: tuple[str, ...], external_etcd: str) -> None:
    """The phases of `kubeadm init` that make an API server, with the output `kubeadm_external_etcd`."""
    programs = former.shared_folder(machines) / "bin"
    programs.mkdir()
    kubernetes = Path(lab("kubernetes").strip())
    for program in ("kubeadm", "kube-apiserver"):
        shutil.copy(kubernetes / program, programs)
    shutil.copy(Path(__file__).with_name("adoption_kubelet.sh"), programs / "kubelet")
    version = machines.run(nodes[0], f"{BIN}/kubeadm version -o short").strip().partition("-")[0]
    for name in nodes:
        node = {
            "apiVersion": "kubeadm.k8s.io/v1beta4",
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": former.addresses(machines)[name]},
            "nodeRegistration": {"name": name, "criSocket": "unix:///run/none.sock"},
        }
        text = f"{external_etcd}kubernetesVersion: {version}\n---\n{yaml.safe_dump(node)}"
        former.write(machines, name, "/root/kubeadm.yaml", text)
        phases = ("certs all", "kubeconfig super-admin", "control-plane apiserver")
        machines.run(
            name,
            f"""set -e; cd {PKI}
            [ ! -e {former.SHARED}/ca.crt ] || (cd {former.SHARED} && cp {COMMON} {PKI})
            {"; ".join(f"{BIN}/kubeadm init phase {phase} --config /root/kubeadm.yaml" for phase in phases)}
            sed -n 's/ *client-.*-data: //p' /etc/kubernetes/super-admin.conf | base64 -d >/root/admin.pem
            cp {COMMON} /root/admin.pem {former.SHARED}
            systemd-run --unit kubelet bash {BIN}/kubelet""",
        )
        machines.run(name, f"timeout 110 bash -c 'until {CURL} {CONFIG_MAPS}; do sleep 1; done' >/dev/null")


def manifest(machines: Machines, node: str) -> str:
    return machines.run(node, f"cat {API_SERVER}")


def process(machines: Machines, node: str) -> str:
    """The ID of the API server's process; empty if none runs."""
    return machines.attempt(node, "pgrep -x kube-apiserver").stdout


def config_maps(machines: Machines, node: str) -> set[str]:
    return {item["metadata"]["name"] for item in json.loads(machines.run(node, f"{CURL} {CONFIG_MAPS}"))["items"]}


@contextmanager
def kubernetes_user(machines: Machines, nodes: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    """Asks /readyz and creates ConfigMaps all the time. Afterwards, the mapping has the report of that program."""
    addresses = [former.addresses(machines)[node] for node in nodes]
    admin = former.shared_folder(machines) / "admin.pem"
    argv = [str(PROJECT / "lab/run"), sys.executable, "-m", "tests.engine.client_hosts_user", str(admin), *addresses]
    report: dict[str, Any] = {}
    with subprocess.Popen(argv, cwd=PROJECT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as user:
        yield report
        report.update(json.loads(user.communicate(timeout=60)[0]))
