"""A real node with the directories that kubespray chooses. kubespray itself does not run."""

import re
import shutil
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers import nodes
from tests.engine.helpers.adoption_clusters import SHARED, shared_folder
from tests.engine.helpers.members import named, set_members
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

NODE = "m2"
CERTIFICATES = "/etc/kubernetes/ssl"
ETCD_FILES = "/etc/ssl/etcd/ssl"
THEIR_FILES = {
    "caFile": f"{ETCD_FILES}/ca.pem",
    "certFile": f"{ETCD_FILES}/node-{NODE}.pem",
    "keyFile": f"{ETCD_FILES}/node-{NODE}-key.pem",
}
OUR_FILES = {
    "caFile": f"{CERTIFICATES}/etcd/ca.crt",
    "certFile": f"{CERTIFICATES}/apiserver-etcd-client.crt",
    "keyFile": f"{CERTIFICATES}/apiserver-etcd-client.key",
}


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("spray", 2) as those:
        yield those


def external_etcd(machines: Machines, files: dict[str, str]) -> dict:
    return {"external": {"endpoints": nodes.endpoints(machines, "m1"), **files}}


def set_up_node(machines: Machines, stack: Stack) -> None:
    """With copies of the client's files. The pod has no /etc/kubernetes/pki."""
    nodes.install(machines, NODE)
    machines.run(NODE, f"mkdir -p {CERTIFICATES} {ETCD_FILES} && ln -s {CERTIFICATES} {nodes.PKI}")
    machines.run(NODE, f"useradd --system kube && chown kube /etc/kubernetes {nodes.MANIFESTS}")
    for name, place in zip(("ca.crt", "client.crt", "client.key"), THEIR_FILES.values(), strict=True):
        shutil.copy(PROJECT / ".clients" / stack.name / "apiserver" / name, shared_folder(machines))
        machines.run(NODE, f"mv {SHARED}/{name} {place}")
    nodes.init(machines, NODE, certificatesDir=CERTIFICATES, etcd=external_etcd(machines, THEIR_FILES))
    root = f"/proc/{nodes.process(machines, NODE).strip()}/root"
    assert machines.run(NODE, f"ls {root}/etc/kubernetes").split() == ["ssl"]


def assert_node_works_with(machines: Machines, files: dict[str, str], moment: str) -> None:
    assert nodes.etcd_of_manifest(machines, NODE) == external_etcd(machines, files)
    assert nodes.cluster_configuration(machines, NODE)["etcd"] == external_etcd(machines, files)
    assert f"--etcd-keyfile={files['keyFile']}" in machines.run(NODE, "pgrep -ax kube-apiserver")
    nodes.kubectl(machines, NODE, f"create configmap {moment}")


def test_the_api_server_gets_paths_that_its_pod_sees_and_keeps_them_in_an_upgrade(
    machines: Machines, stack: Stack
) -> None:
    set_members(stack, machines, named("m1"))
    stack.up()
    set_up_node(machines, stack)

    client = {"kind": "kubeadm", "update_kubeadm_config": True, "hosts": nodes.logins(machines, NODE)}
    stack.configure({"clients": {"apiserver": client}})
    process = nodes.process(machines, NODE)
    assert "Let only root own and write that directory" in one_line(stack.up())
    assert nodes.process(machines, NODE) == process
    assert_node_works_with(machines, THEIR_FILES, "refused")

    [command] = re.findall("`(chown .*?)`", (PROJECT / "docs/kubernetes.md").read_text())
    machines.run(NODE, command)
    stack.up()
    assert_node_works_with(machines, OUR_FILES, "switched")

    # After this, only the files of the new authority work
    machines.run(NODE, f"rm {ETCD_FILES}/*")
    stack.configure({"certificates": {"authority": {"generation": 2, "revoke_former": "now"}}})
    process = nodes.process(machines, NODE)
    stack.up()
    assert nodes.process(machines, NODE) != process
    assert_node_works_with(machines, OUR_FILES, "rotated")

    nodes.upgrade(machines, NODE)
    nodes.wait_until_ready(machines, NODE)
    assert f"Server Version: v{nodes.NEXT_VERSION}" in nodes.kubectl(machines, NODE, "version")
    assert_node_works_with(machines, OUR_FILES, "upgraded")
    assert {"refused", "switched", "rotated"} <= nodes.config_maps(machines, NODE)
    assert "kubeadm-config: current" in stack.operation("status").stdout
