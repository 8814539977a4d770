"""The output of `status` and `pulumi preview` for a cluster with a fault."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.members import plan
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """One cluster for all tests of this module."""
    config = machines.config("verdict", settings={"quota": "20MiB"})
    stack = Stack("verdict", tmp_path_factory.mktemp("verdict"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def test_status_shows_a_stopped_member_and_the_plan(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd")
    done = cluster.attempt_operation("status")
    assert done.returncode == 4
    assert "2 of 3 members healthy" in done.stdout
    prose = [line for line in done.stdout.splitlines() if not line.startswith(("  error: ", "  warn: "))]
    assert max(map(len, prose)) <= 100, "only lines of the journal are never wrapped"
    assert "plan: start m2 (not running)" in done.stdout
    assert "start m2" in cluster.attempt_operation("plan").stdout
    logs = cluster.attempt_operation("logs", "m2", "--lines", "5")
    assert len(logs.stdout.splitlines()) == 5
    assert "etcd" in logs.stdout
    cluster.operation("converge")
    cluster.operation("status")


def test_status_names_every_file_that_was_changed_on_a_host(cluster: Stack, machines: Machines) -> None:
    changed = [
        machines.run("m3", f"realpath {file}").strip()
        for file in (
            "/opt/etcd/cfg/etcd.yml",
            "/opt/etcd/current/settings/guard",
            "/opt/etcd/current/bin/etcdutl",
            "/opt/etcd/ssl/peer-ca.crt",
            "/etc/systemd/system/etcd.service",
        )
    ]
    machines.run("m3", f"tar -cPf /root/before.tar {' '.join(changed)}")
    machines.run("m3", f"for file in {' '.join(changed)}; do echo '# mine' >>$file; done; rm {changed[-2]}")
    machines.run("m3", "echo '# mine' >/etc/systemd/system/etcd.service.d/mine.conf")
    done = cluster.attempt_operation("status")
    machines.run("m3", "tar -xPf /root/before.tar; rm /etc/systemd/system/etcd.service.d/mine.conf")
    assert done.returncode == 4
    printed = one_line(done.stdout)
    named = re.findall(
        r"/[^ ,]*[^ ,.]", re.search(r"m3: these files were changed on the host:((?: /\S+)+)", printed)[1]
    )
    assert sorted(named) == sorted([*changed, "/etc/systemd/system/etcd.service.d/mine.conf"])
    cluster.operation("status")


def test_a_larger_quota_repairs_a_full_database(cluster: Stack, machines: Machines) -> None:
    put = "head -c 1000000 /dev/zero | tr '\\0' x | etcdctl put filling-$n"
    full = machines.run("m1", f"for n in $(seq 25); do {put} 2>&1 || break; done; /opt/etcd/check/alarms || true")
    assert "alarm:NOSPACE" in full
    cluster.set_key("settings.heartbeat_interval", "180ms")
    failed = cluster.run("preview")
    assert failed.code != 0
    assert "pulumi config set --path etcd-cluster:settings.quota" in failed.text
    cluster.set_key("settings.quota", "200MiB")
    planned = plan(cluster.pulumi("preview"))
    assert planned.count("restart m") == 3
    cluster.up()
    assert "no alarm" in machines.run("m1", "etcdctl put filling-1 less; /opt/etcd/check/alarms")


def test_preview_warns_of_an_unreachable_host_and_prints_no_plan(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "200ms")
    lab("machines", "kill", "m3", "--set", machines.name)
    output = cluster.pulumi("preview")
    lab("machines", "start", "m3", "--set", machines.name)
    assert "warning: verdict: 2 of 3 members healthy" in output
    assert "no plan, because not every host answers: m3: " in output
    assert "plan: " not in output


def refuse_a_change_without_quorum(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "200ms")
    for member in ("m1", "m2"):
        machines.run(member, "systemctl stop etcd")
    failed = cluster.run("preview")
    assert failed.code != 0
    assert "only 0 of 3 members are healthy, which is less than a quorum, so nothing is changed" in failed.text
    assert "Traceback" not in failed.text
    before = machines.run("m3", "readlink /opt/etcd/current")
    failed_up = cluster.run("up", "--yes")
    assert failed_up.code != 0
    assert "which is less than a quorum, so nothing is changed" in failed_up.text
    assert machines.run("m3", "readlink /opt/etcd/current") == before


def refuse_to_bootstrap_a_lost_cluster_again(cluster: Stack, machines: Machines) -> None:
    for machine in machines.machines:
        machines.run(machine["name"], "systemctl stop etcd; rm -rf /opt/etcd/data/member /opt/etcd/identity.json")
    failed = cluster.run("preview")
    assert failed.code != 0
    assert "was refused" in failed.text
    assert cluster.output("cluster_id") in failed.text


def test_a_cluster_without_quorum_or_without_data_is_not_changed(cluster: Stack, machines: Machines) -> None:
    refuse_a_change_without_quorum(cluster, machines)
    refuse_to_bootstrap_a_lost_cluster_again(cluster, machines)
