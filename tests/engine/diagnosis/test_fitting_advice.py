"""Advice fits the fault and names its stack. Each test follows it to a healthy cluster. `pytest -s` prints it."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.maintenance import PUT, SETTINGS
from tests.engine.helpers.members import ids, wait_until
from tests.engine.helpers.screens import paste, shown, status
from tests.engine.helpers.stack import PROJECT, Stack, wait_for_end
from tests.helpers.blocks import printed_blocks
from tests.helpers.released import checkout
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

NAMES = ("m1", "m2", "m3")
NAT = "add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; }; add rule ip nat out"
DROP_IN = "/etc/systemd/system/etcd.service.d/other.conf"


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    config = machines.config("fitting", limits={"step": "60s"}, allow=["no_backups"])
    stack = Stack("fitting", tmp_path_factory.mktemp("fitting"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def test_a_foreign_file_needs_one_mv(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", f"printf '[Service]\\nNice=1\\n' >{DROP_IN} && systemctl daemon-reload")
    screen = shown(cluster.attempt_operation("status").stdout)
    assert printed_blocks(screen, "mv ") == [f"mv --backup=numbered {DROP_IN} /root/"]
    for block in printed_blocks(screen, "mv |systemctl "):
        machines.run("m2", block)
    paste(cluster, screen)
    assert "changed on the host" not in cluster.operation("status").stdout


def test_a_deleted_user_gets_a_fix_without_conditions(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd && userdel etcd")
    screen = status(cluster)
    assert "probe" not in screen
    assert "pulumi up --stack fitting" in screen
    cluster.up()
    cluster.operation("status")


def test_hosts_that_only_lack_ssh_are_not_lost(cluster: Stack, machines: Machines) -> None:
    before = ids(machines)
    for name in ("m2", "m3"):
        machines.run(name, "nft 'add table inet away; add chain inet away in { type filter hook input priority 0; }'")
        machines.run(name, "nft add rule inet away in tcp dport 22 ct state new reject with tcp reset")
    try:
        refused = cluster.attempt_operation("restore", "--yes", "--from", "m1", "--lost", "m2,m3")
        assert (refused.returncode, "still has quorum" in one_line(shown(refused.stderr))) == (3, True)
    finally:
        for name in ("m2", "m3"):
            lab("machines", "kill", name, "--set", machines.name)
            lab("machines", "start", name, "--set", machines.name)
    assert "3 of 3 members healthy" in cluster.up()
    assert ids(machines) == before


def test_noexec_is_named(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "mount -o bind,noexec /opt/etcd /opt/etcd")
    try:
        screens = [status(cluster), shown(cluster.failed_up())]
        for screen in screens:
            assert "/opt/etcd is mounted with noexec" in one_line(screen)
            assert "chmod" not in screen
        machines.run("m2", *printed_blocks(screens[0], "mount "))
        assert "3 of 3 members healthy" in cluster.up()
    finally:
        machines.run("m2", "umount --lazy /opt/etcd")  # `status` reports a mount that /etc/fstab lacks
    cluster.operation("status")


@pytest.mark.parametrize("is_running", [True, False])
def test_a_member_behind_source_nat_is_not_rebuilt(cluster: Stack, machines: Machines, is_running: bool) -> None:
    address = machines.config("x")["members"]["m3"]["address"]
    other, before = f"{address.rpartition('.')[0]}.251", ids(machines)
    device = machines.run("m3", f"ip -o address show to {address}").split()[1]
    machines.run("m3", f"ip address add {other}/32 dev {device}")
    machines.run("m3", f"nft '{NAT} tcp dport 2380 snat to {other}'")
    try:
        if not is_running:
            machines.run("m3", "systemctl stop etcd")
        cluster.set_key("members.m3.rebuild", "1" if is_running else "2")
        for screen in (shown(cluster.run("preview").text), shown(cluster.failed_up())):
            assert re.search(rf"m3 is not removed or added.* arrive from .*{other}.*source NAT", one_line(screen))
        assert ids(machines) == before
        assert "etcd_sources" not in machines.run("m1", "nft list tables")
    finally:
        machines.run("m3", f"nft delete table ip nat && ip address delete {other}/32 dev {device}")
    cluster.up()
    cluster.operation("status")
    assert ids(machines)["m3"] != before["m3"]


def test_a_run_that_loses_a_host_says_what_it_has_done(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "150ms")
    run, seen = cluster.start("up", "--yes", "--skip-preview"), ""
    while len(restarts := re.findall(r"\ds  restart (m\d)", seen)) < 1 or "\n" not in seen.rpartition("restart")[2]:
        seen += run.stdout.readline()
        assert run.poll() is None, seen
    victim = next(name for name in NAMES if name not in restarts)
    wait_until("the first member is done", lambda: has_finished(machines, restarts[0]), 60)
    lab("machines", "kill", "--set", machines.name, victim)
    try:
        screen = one_line(shown(wait_for_end(run).stdout))
    finally:
        lab("machines", "start", "--set", machines.name, victim)
    assert "was refused" not in screen
    assert re.search(rf"pulumi up (stopped|failed)\. Already done: .*restart {restarts[0]}", screen)
    cluster.up()
    cluster.operation("status")


def has_finished(machines: Machines, name: str) -> bool:
    script = "grep -q 'interval: 150' /opt/etcd/proved/cfg/etcd.yml"
    return machines.attempt(name, script).returncode == 0


def test_a_host_from_before_a_rotation_keeps_its_first_cause(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd && cp -a /opt/etcd /root/backup && systemctl start etcd")
    cluster.configure({"certificates": {"authority": {"generation": 2, "revoke_former": "now"}}})
    while "phase" in (cluster.up() and cluster.output("certificates")):
        pass
    cluster.configure({"certificates": {"authority": {"generation": 2}}})
    machines.run("m2", "systemctl stop etcd && rm -r /opt/etcd && mv /root/backup /opt/etcd")
    machines.run("m2", "systemctl start --no-block etcd")
    screen = shown(cluster.failed_up())
    assert "is damaged" in one_line(screen)
    paste(cluster, screen)
    cluster.operation("status")


def test_a_full_database_with_shared_settings_keeps_them(cluster: Stack, machines: Machines, tmp_path: Path) -> None:
    project = checkout(tmp_path, "HEAD") / "Pulumi.yaml"
    shared = SETTINGS | {"snapshot_count": 7777}
    project.write_text(project.read_text() + yaml.safe_dump({"config": {"etcd-cluster:settings": {"value": shared}}}))
    cluster.configure({"settings": {}})
    cluster.pulumi("config", "rm", "etcd-cluster:settings")
    cluster.program = tmp_path
    try:
        cluster.up()
        assert "space exceeded" in machines.run("m1", f"for n in $(seq 40); do {PUT} 2>&1 || break; done")
        screen = shown(cluster.run("preview").text)
        assert "pulumi config set" not in screen
        advice = r"[Cc]opy `etcd-cluster:settings` with all its values from Pulumi.yaml .* `settings.quota` to (\w+)"
        cluster.configure({"settings": shared | {"quota": re.search(advice, one_line(screen))[1]}})
        cluster.up()
    finally:
        cluster.program = PROJECT
    machines.run("m1", "etcdctl put a b && grep -q 'snapshot-count: 7777' /opt/etcd/cfg/etcd.yml")
    cluster.operation("status")


def test_empty_hosts_get_a_destroy_of_their_own_stack(cluster: Stack, machines: Machines) -> None:
    for name in NAMES:
        machines.run(name, "systemctl stop etcd && rm -r /opt/etcd/data/member /opt/etcd/identity.json")
    screen = shown(cluster.failed_up())
    assert printed_blocks(screen, "pulumi destroy") == ["pulumi destroy --stack fitting"]
    paste(cluster, screen)
    cluster.up()
    cluster.operation("status")
