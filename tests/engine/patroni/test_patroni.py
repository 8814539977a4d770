"""Real Patroni and a real API server share one cluster. Both run in the lab, beside the machines."""

import json
import subprocess
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers import access
from tests.engine.helpers.patroni import CURL, LEADER_KEY, is_primary, patroni_command, started, wait_for
from tests.engine.helpers.stack import Stack

pytestmark = pytest.mark.soak
CONFIG_MAPS = "https://127.0.0.1:16443/api/v1/namespaces/default/configmaps"


def api_server_command(stack: Stack, machines: Machines, folder: Path) -> list[object]:
    files = access.files_of(stack, "apiserver")
    (folder / "tokens.csv").write_text("token,admin,1,system:masters\n")
    options = {
        "etcd-servers": ",".join(access.urls(machines).values()),
        "etcd-cafile": files / "ca.crt",
        "etcd-certfile": files / "client.crt",
        "etcd-keyfile": files / "client.key",
        "etcd-compaction-interval": "3s",
        "cert-dir": folder / "certificates",
        "bind-address": "127.0.0.1",
        "advertise-address": "10.77.0.1",
        "secure-port": 16443,
        "service-cluster-ip-range": "10.96.0.0/24",
        "token-auth-file": folder / "tokens.csv",
        "service-account-issuer": "https://kubernetes.default.svc",
        "service-account-key-file": files / "client.key",
        "service-account-signing-key-file": files / "client.key",
    }
    return [Path(lab("kubernetes").strip()) / "kube-apiserver", *(f"--{key}={one}" for key, one in options.items())]


def creates_config_map(name: str) -> bool:
    headers = ["-H", "Authorization: Bearer token", "-H", "Content-Type: application/json"]
    argv = [*CURL, "--insecure", *headers, "--data", json.dumps({"metadata": {"name": name}}), CONFIG_MAPS]
    return subprocess.run(argv, stdout=subprocess.DEVNULL).returncode == 0


def test_patroni_keeps_its_leader_key_beside_an_api_server_that_compacts(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    stack.configure({"clients": access.CLIENTS, "authentication": False})
    stack.up()
    files = access.files_of(stack, "patroni")
    patroni_log, api_log = tmp_path / "patroni.log", tmp_path / "apiserver.log"

    def key(name: str) -> dict[str, object]:
        return json.loads(machines.run("m1", f"etcdctl get {name} -w json"))["kvs"][0]

    def assert_both_work(name: str) -> None:
        assert creates_config_map(name)
        written = key(f"/registry/configmaps/default/{name}")["mod_revision"]
        machines.run("m1", "etcdctl put later value")
        wait_for(lambda: "compacted" in machines.attempt("m1", f"etcdctl get a --rev {written} 2>&1").stdout, api_log)
        renewals = patroni_log.read_text().count("the leader with the lock")
        wait_for(lambda: patroni_log.read_text().count("the leader with the lock") > renewals + 1, patroni_log)
        assert (is_primary(), key(LEADER_KEY)) == (True, leader)

    with (
        started(patroni_log, *patroni_command(access.urls(machines).values(), files, tmp_path)),
        started(api_log, *api_server_command(stack, machines, tmp_path)),
    ):
        wait_for(is_primary, patroni_log)
        wait_for(lambda: creates_config_map("first"), api_log)
        leader = key(LEADER_KEY)
        assert_both_work("without-authentication")

        stack.configure({"authentication": True})
        stack.up()
        assert access.rights(stack, machines) == access.RIGHTS
        assert_both_work("with-authentication")

        machines.run("m1", f"etcdctl del {LEADER_KEY}")
        wait_for(lambda: machines.run("m1", f"etcdctl get {LEADER_KEY}").endswith("db1\n"), patroni_log)
        leader = key(LEADER_KEY)
        stack.configure({"settings": {"snapshot_count": 9999}})
        stack.up()
        assert_both_work("after-restarts")

        stack.configure({"authentication": False})
        stack.up()
        assert_both_work("turned-off")
    assert "permission denied" not in api_log.read_text()
