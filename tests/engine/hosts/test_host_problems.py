"""Problems of single hosts during an installation and on a full disk, each repaired by the printed advice."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.access import BACKUP, NAMES
from tests.engine.helpers.members import only, processes, voters
from tests.engine.helpers.sshd import PROXY
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

READ_ONLY = "mkdir -p /opt/etcd && mount --bind -o ro /opt/etcd /opt/etcd"
ON_HOST = re.compile(r"On (m\d), run as root:\n +(.+)")


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """New machines for each test."""
    with made("problems") as those:
        yield those


@pytest.mark.parametrize("login", [{}, {"proxy_command": PROXY}], ids=["direct", "relayed"])
def test_read_only_directory_is_reported_by_the_preflight_or_else_by_install(
    stack: Stack, machines: Machines, login: dict[str, str]
) -> None:
    stack.configure(only(machines, "m1", **login))
    machines.run("m1", READ_ONLY)
    assert re.search(r"error on m1 \(check: disk\):\s+root cannot write to /opt/etcd\.", stack.failed_up())

    stack.configure({"preflight": {"skip": ["disk"]}})
    failed = stack.failed_up().partition("Diagnostics:")[2]
    assert re.search(
        r"(?s)The installation on the host of m1 failed while preparing the user etcd"
        r".*/opt/etcd and /etc are writable.*then run the command again",
        failed,
    ), failed

    machines.run("m1", "umount /opt/etcd")
    stack.up()
    assert voters(machines) == ["m1"]


def test_share_that_one_host_lacks_is_reported_until_it_is_mounted(stack: Stack, machines: Machines) -> None:
    lab("restic")
    stack.configure({"backup": BACKUP})
    machines.run("m3", "mkdir /root/share && mount --bind /srv/shared /root/share && umount /srv/shared")
    result = stack.up().partition("Diagnostics:")[2]
    assert re.search(r"the installation on the host of m3 reported:\s+the backup store is not mounted", result), result
    assert "Attention: Read the warnings under Diagnostics" in result
    # Otherwise a timer could record the failure, and `status` would report it for that reason.
    machines.run("m3", "systemctl stop etcd-backup.timer etcd-backup; rm -f /opt/etcd/backup/backup.json")

    def strict_status() -> tuple[int, str]:
        done = stack.attempt_operation("status", "--strict")
        return done.returncode, one_line(done.stdout)

    code, text = strict_status()
    assert (code, "- m3: the backup store is not mounted" in text) == (4, True), text
    machines.run("m3", "mount --bind -o ro /root/share /srv/shared")
    code, text = strict_status()
    assert (code, "- m3: root cannot write to the directory of the backup store" in text) == (4, True), text
    machines.run("m3", "mount -o remount,bind,rw /srv/shared")
    code, text = strict_status()
    assert code == 0, text
    assert "on the host of m3 reported" not in stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")


def test_full_database_is_repaired_without_room_for_a_snapshot(stack: Stack, machines: Machines) -> None:
    stack.configure({"settings": {"quota": "64MiB"}, "preflight": {"skip": ["data", "disk"]}})
    for name in NAMES:
        machines.run(name, "mkdir /opt/etcd && mount -t tmpfs -o size=600m,mode=755 none /opt/etcd")
    stack.up()
    machines.run("m1", "for _ in $(seq 200); do head -c 1000000 /dev/zero | etcdctl put large || break; done")
    assert "NOSPACE" in machines.run("m1", "etcdctl alarm list")
    for name in NAMES:
        free = "$(df -B1 --output=avail /opt/etcd | tail -n 1)"
        machines.run(name, f"fallocate -l $(({free} - (50 << 20))) /opt/etcd/filler")
    running = processes(machines, *NAMES)

    failed = stack.attempt_operation("free-space")
    assert failed.returncode != 0
    assert "a snapshot needs " in failed.stderr
    assert "old snapshots" not in failed.stderr
    steps = ON_HOST.findall(failed.stderr)
    assert len(steps) == 5, failed.stderr
    printed = [machines.run(name, command) for name, command in steps]
    assert re.search(r"MB \| 1\.\d MB \|", printed[0]), printed[0]  # the size, and the part in use

    machines.run("m1", "etcdctl put written after-the-repair")
    assert len(machines.run("m2", "etcdctl get large --print-value-only")) > 1000000
    assert processes(machines, *NAMES) == running
    assert "3 of 3 members healthy" in stack.attempt_operation("status").stdout
