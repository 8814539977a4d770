"""The scripts for the ConfigMap kubeadm-config, with a real API server on loopback."""

import asyncio
import json
import subprocess
from base64 import b64encode
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import ChangedError, OperationError
from etcd_cluster.apply.client_hosts.update import apply_client_step
from etcd_cluster.etcd import kubeadm
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.plan.client_hosts.steps import UpdateKubeadmConfig
from etcd_cluster.state.client_hosts import hosts as client_hosts
from tests.engine.conftest import VERSION, lab
from tests.etcd.releases import free_ports
from tests.etcd.tls_member import running
from tests.helpers.directory import Place
from tests.ssh.client_hosts.node import NAME, URLS, Node
from tests.walk.client_hosts import MANIFEST

pytestmark = pytest.mark.soak

STACKED = "# für 東京\netcd:\n  local:\n    dataDir: /var/lib/etcd\nkind: ClusterConfiguration\n"
STEP = UpdateKubeadmConfig(members=(NAME,), endpoints=URLS)


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    monkeypatch.setattr(client_hosts, "RECORDS", str(tmp_path / "records"))
    for name in ("MANIFEST", "STOPPED_MANIFEST", "ADMIN_CONF"):
        monkeypatch.setattr(kubeadm, name, str(tmp_path / name))
    for name in client_hosts.KUBEADM_PATHS:
        monkeypatch.setitem(client_hosts.KUBEADM_PATHS, name, f"{tmp_path}/pki/{name}")
    node = Node(Place(tmp_path), tmp_path)
    node.keys = {"kind": "kubeadm"}
    return node


def write_admin_conf(certificate: Path) -> None:
    files = {"certificate": certificate, "key": certificate.with_suffix(".key")}
    lines = [f"    client-{part}-data: {b64encode(file.read_bytes()).decode()}\n" for part, file in files.items()]
    Path(kubeadm.ADMIN_CONF).write_text("".join(lines))


@pytest.fixture
def request_to(node: Node) -> Iterator[Callable[..., dict]]:
    """Starts the API server. The function sends a request about the ConfigMaps of kube-system."""
    ssl, port = node.folder / "ssl", free_ports().client
    # Under its own name, the scripts of other tests would stop it.
    program = node.folder / "api"
    program.symlink_to(Path(lab("kubernetes").strip(), "kube-apiserver"))
    curl = ["curl", "-sfk", "--noproxy", "*", "--cert", ssl / "server.crt", "--key", ssl / "server.key"]

    def request(method: str, name: str, body: object) -> dict:
        kind = "merge-patch+json" if method == "PATCH" else "json"
        url = f"https://127.0.0.1:{port}/api/v1/namespaces/kube-system/configmaps/{name}"
        options = ["-X", method, "-H", f"Content-Type: application/{kind}", "-d", json.dumps(body)]
        return json.loads(subprocess.check_output([*curl, *options, url]))

    with running(VERSION, Settings(), node.folder) as etcd:
        flags = f"""--bind-address=127.0.0.1 --secure-port={port} --advertise-address=127.0.0.1
            --endpoint-reconciler-type=none --disable-admission-plugins=NamespaceLifecycle --cert-dir={ssl}
            --etcd-servers={etcd.member.client_url} --etcd-cafile={ssl}/client-ca.crt --etcd-certfile={ssl}/server.crt
            --etcd-keyfile={ssl}/server.key --client-ca-file={ssl}/client-ca.crt --service-account-issuer=test
            --service-account-key-file={ssl}/server.crt --service-account-signing-key-file={ssl}/server.key"""
        own = (
            f"--secure-port={port} --kubelet-client-certificate={ssl}/server.crt --kubelet-client-key={ssl}/server.key"
        )
        Path(kubeadm.MANIFEST).write_text(MANIFEST.format("\n    - ".join([URLS[0], *own.split()])))
        with subprocess.Popen([program, *flags.split()]) as process:
            try:
                patience = ["--retry", "120", "--retry-delay", "1", "--retry-all-errors"]
                subprocess.check_output([*curl, *patience, f"https://127.0.0.1:{port}/readyz"])
                yield request
            finally:
                process.kill()


def config_of(node: Node) -> client_hosts.KubeadmConfig | None:
    [host] = node.observe(node.desired()).client_hosts
    assert host.api_server.is_ready
    return host.api_server.config


def test_only_etcd_changes_and_each_refusal_is_named(node: Node, request_to: Callable[..., dict]) -> None:
    assert "does not exist, or has no client-key-data" in config_of(node).problem
    write_admin_conf(node.folder / "ssl/apiserver.crt")
    assert "does not accept the certificate" in config_of(node).problem
    write_admin_conf(node.folder / "ssl/server.crt")
    assert config_of(node) is None

    request_to("POST", "", {"metadata": {"name": kubeadm.CONFIG_MAP}, "data": {"ClusterConfiguration": STACKED}})
    seen = node.observe(node.desired())
    request_to("PATCH", kubeadm.CONFIG_MAP, {"data": {"other": "stays"}})
    with pytest.raises(ChangedError):
        asyncio.run(apply_client_step(STEP, seen, node.desired(), node))
    assert config_of(node).is_local

    node.apply(STEP)
    config = config_of(node)
    assert (config.is_local, list(config.endpoints), config.paths) == (False, URLS, kubeadm.FILE_FLAGS)
    assert config.text.startswith("# für 東京\n")
    assert {path.read_text() for path in node.folder.glob("records/*/*.yaml")} == {STACKED}

    assert request_to("PATCH", kubeadm.CONFIG_MAP, {"immutable": True})["data"]["other"] == "stays"
    with pytest.raises(OperationError, match=r"(?s)cannot be updated: .*immutable.*app\.update_kubeadm_config"):
        node.apply(UpdateKubeadmConfig(members=(NAME,), endpoints=URLS[:1]))
