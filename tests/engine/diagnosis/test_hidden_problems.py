"""Green means well: what `status`, `pulumi preview` and `pulumi up` say of a cluster that only looks healthy."""

import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.findings import status
from tests.engine.helpers.members import ETCDCTL, fresh, leader, set_members, voters, wait_until
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak
NAMES = ("m1", "m2", "m3")


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("well", 4) as those:
        yield those


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    stack = Stack(
        "well", tmp_path_factory.mktemp("well"), machines.config("test", limits={"connect": "2s"}, allow=["no_backups"])
    )
    set_members(stack, machines, {name: {} for name in NAMES})
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def wait_for_member(machines: Machines, name: str) -> None:
    wait_until(f"{name} serves", lambda: machines.attempt(name, f"{ETCDCTL} endpoint health").returncode == 0)


def test_without_quorum_up_fails_and_the_cluster_comes_back_by_itself(cluster: Stack, machines: Machines) -> None:
    lab("machines", "kill", "m2", "m3", "--set", machines.name)
    failed = cluster.failed_up().partition("Diagnostics:")[2]
    assert "The cluster does not answer" in failed
    assert "Make the hosts of m2, m3 reachable" in failed
    lab("machines", "kill", "m1", "--set", machines.name)
    assert "test was not checked" in cluster.pulumi("preview", "--expect-no-changes")
    assert "Make the hosts of m1, m2, m3 reachable" in cluster.failed_up()
    lab("machines", "start", *NAMES, "--set", machines.name)
    for name in NAMES:
        wait_for_member(machines, name)


def test_a_member_that_was_killed_is_named_until_its_next_restart(cluster: Stack, machines: Machines) -> None:
    quick = "/run/systemd/system/etcd.service.d"
    machines.run("m2", f"mkdir -p {quick} && printf '[Service]\\nRestartSec=0.1' >{quick}/quick.conf")
    machines.run("m2", "systemctl daemon-reload")
    for count in range(1, 5):
        machines.run("m2", "systemctl kill --signal=KILL etcd")
        is_back = f"systemctl show etcd -P NRestarts | grep -x {count} && systemctl is-active etcd"
        wait_until("etcd is back", lambda command=is_back: machines.attempt("m2", command).returncode == 0)
    wait_for_member(machines, "m2")
    _, findings = status(cluster)
    assert re.search("exited 4 times .* killed by the signal KILL", findings["process_ends", "m2"]["words"])
    machines.run("m2", "systemctl restart etcd")
    assert ("process_ends", "m2") not in status(cluster)[1]


def test_a_database_of_root_is_named_and_keeps_its_member(cluster: Stack, machines: Machines) -> None:
    defragment = "/opt/etcd/current/bin/etcdutl defrag --data-dir /opt/etcd/data"
    machines.run("m1", f"systemctl stop etcd && {defragment} && ! systemctl start etcd")
    printed = one_line(cluster.attempt_operation("status").stdout)
    assert "the user etcd does not own /opt/etcd/data/member/snap/db" in printed
    assert "rebuild" not in printed
    cluster.operation("converge")
    assert voters(machines) == [*NAMES]


@contextmanager
def slow_disk(machines: Machines, name: str, seconds: int) -> Iterator[None]:
    """strace runs outside of the machine, where the process has another ID."""
    namespace = machines.run(name, "readlink /proc/1/ns/pid").strip()
    candidates = subprocess.check_output(["pgrep", "-x", "etcd"], text=True).split()
    [pid] = [pid for pid in candidates if _namespace(pid) == namespace]
    delay = ["-e", "trace=fdatasync", "-e", f"inject=fdatasync:delay_enter={seconds * 1_000_000}"]
    with subprocess.Popen(["strace", "-qqf", "-o", "/dev/null", *delay, "-p", pid]) as strace:
        try:
            yield
        finally:
            strace.terminate()


def _namespace(pid: str) -> str:
    link = Path(f"/proc/{pid}/ns/pid")
    return str(link.readlink()) if link.exists() else ""


def test_a_slow_disk_is_named_and_the_plan_is_not_to_wait(cluster: Stack, machines: Machines) -> None:
    slow = min({*NAMES} - {leader(machines)})
    other = min({*NAMES} - {slow})
    with slow_disk(machines, slow, 2):
        has_waited = "[ $(journalctl -u etcd | grep -c 'slow fdatasync') -ge 3 ]"
        wait_until(
            "three slow writes",
            lambda: (
                bool(machines.run(other, f"{ETCDCTL} put a b")) and machines.attempt(slow, has_waited).returncode == 0
            ),
        )
        printed = one_line(cluster.attempt_operation("status").stdout)
    assert f"{slow}: its disk is slow" in printed
    assert "plan: wait" not in printed


def test_a_copy_of_the_stack_does_not_advise_deleting_the_files_of_our_client(
    cluster: Stack, machines: Machines, tmp_path: Path
) -> None:
    members = machines.config("test")["members"]
    client = {"hosts": {"web": {key: members["m1"][key] for key in ("address", "host_key")}}, "directory": "/srv/app"}
    cluster.configure({"clients": {"app": client}})
    cluster.up()
    before = machines.run("m1", "cat /srv/app/*.crt")
    staging = Stack("well-staging", tmp_path, machines.config("test", clients={"app": client}))
    staging.configure({"members": {"m4": members["m4"]}})
    staging.secret("ssh.private_key", machines.key)
    assert "app on web" in staging.run("up", "--yes", "--skip-preview").text
    assert "/srv/app" not in staging.pulumi("destroy", "--yes", "--skip-preview")
    assert machines.run("m1", "cat /srv/app/*.crt") == before
    staging.forget()
    lab("machines", "wipe", "m4", "--set", machines.name)


def replace_a_lost_host_by_a_copy(cluster: Stack, machines: Machines) -> None:
    lab("machines", "kill", "m3", "--set", machines.name)
    shared = PROJECT / ".lab/machines" / machines.name / "shared"
    machines.run("m2", "tar -cf /srv/shared/m2.tar -C / opt/etcd etc/systemd/system/etcd.service || [ $? = 1 ]")
    machines.run("m4", "useradd --system etcd && tar -xf /srv/shared/m2.tar -C / && systemctl daemon-reload")
    (shared / "m2.tar").unlink()
    set_members(cluster, machines, {name: {} for name in ("m1", "m2", "m4")})
    failed = cluster.failed_up()
    assert "Cause: m4's disk is a clone of m2's" in failed
    for command in re.findall(r"as root:\n +(.*)", failed.partition("\nDiagnostics:")[2]):
        machines.run("m4", command)
    cluster.up()
    assert voters(machines) == ["m1", "m2", "m4"]


def give_a_machine_a_new_host_key(cluster: Stack, machines: Machines) -> None:
    key = "/etc/ssh/ssh_host_ed25519_key"
    renew = f"rm {key} && ssh-keygen -qN '' -t ed25519 -f {key} && systemctl reload ssh && cut -d' ' -f1,2 {key}.pub"
    cluster.set_key("members.m4.host_key", machines.run("m4", renew).strip())
    assert "previous machine" not in cluster.up()
    assert voters(machines) == ["m1", "m2", "m4"]


def replace_a_host_that_is_read_only(cluster: Stack, machines: Machines) -> None:
    lab("machines", "wipe", "m3", "--set", machines.name)
    machines.run("m2", "for place in /etc /opt; do mount --rbind $place $place; mount -o remount,bind,ro $place; done")
    for key, value in fresh(machines).config("test")["members"]["m3"].items():
        cluster.set_key(f"members.m2.{key}", value)
    warned = cluster.up().partition("Diagnostics:")[2]
    assert "etcd was not uninstalled from this host" in warned
    advice = "If you have repaired the host: 1. On m2, run as root: systemctl disable --now etcd"
    assert advice in one_line(warned)
    assert voters(machines) == ["m1", "m2", "m4"]


def test_a_run_knows_the_machines_that_it_replaces(cluster: Stack, machines: Machines) -> None:
    replace_a_lost_host_by_a_copy(cluster, machines)
    give_a_machine_a_new_host_key(cluster, machines)
    replace_a_host_that_is_read_only(cluster, machines)
