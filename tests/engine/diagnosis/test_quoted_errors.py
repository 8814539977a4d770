"""Something breaks that our scripts depend on. A command then works, or shows the real error."""

import re
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.sftp_store import CREATE_USER, STORE, stack_with_store
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

COMMANDS = (("restart", "m1"), ("defrag",), ("backup", "m1"))


def read_only(path: str) -> tuple[str, str, str]:
    return f"mount --bind {path} {path} && mount -o remount,bind,ro {path}", f"umount -l {path}", "[Rr]ead-only"


def full(path: str) -> tuple[str, str, str]:
    fill = f"cp -a {path} /root/copy && mount -t tmpfs -o size=64m full {path} && cp -a /root/copy/. {path}"
    return f"{fill} && ! cat /dev/zero >{path}/filler", f"umount -l {path} && rm -r /root/copy", "[Nn]o space|are free"


def missing(program: str) -> tuple[str, str, str]:
    return f"mv /usr/bin/{program} /root/", f"mv /root/{program} /usr/bin/", f"{program}.{{0,3}} (command )?not found"


BREAKAGES = {
    "/opt/etcd is read-only": read_only("/opt/etcd"),
    "/opt/etcd/backup is read-only": read_only("/opt/etcd/backup"),
    "/opt/etcd/backup is full": full("/opt/etcd/backup"),
    "/etc/systemd is read-only": read_only("/etc/systemd"),
    "no flock": missing("flock"),
    "no mktemp": missing("mktemp"),
    "no awk": missing("awk"),
}


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    lab("restic", "14")
    with made("quoted", 4) as those:
        those.run(STORE, CREATE_USER)
        yield those


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    stack = stack_with_store("quoted", tmp_path_factory.mktemp("quoted"), machines)
    stack.secret("ssh.private_key", machines.key.replace("\n", " \r"))
    stack.secret("backup.credentials", machines.run(STORE, "cat /root/keeper").replace("\n", "\r"))
    stack.up()
    for member in machines.machines[:-1]:
        machines.run(member["name"], "systemctl stop etcd-backup.timer etcd-backup")
    yield stack
    stack.forget()


@contextmanager
def broken(machines: Machines, name: str, breaking: str, repair: str) -> Iterator[None]:
    machines.run(name, breaking)
    try:
        yield
    finally:
        machines.run(name, repair)


def failure_of(stack: Stack, *arguments: str) -> str:
    done = stack.attempt_operation(*arguments)
    assert done.returncode != 2, done.stderr
    return one_line(done.stdout + done.stderr) if done.returncode else ""


@pytest.mark.parametrize("name", BREAKAGES)
def test_a_broken_host(stack: Stack, machines: Machines, name: str) -> None:
    breaking, repair, error = BREAKAGES[name]
    with broken(machines, "m1", breaking, repair):
        failures = [failure_of(stack, *command) for command in COMMANDS]
    assert [text for text in failures if text and not re.search(error, text)] == []


@pytest.mark.usefixtures("stack")
def test_a_backup_that_etcd_denies_has_that_error(machines: Machines) -> None:
    files = "for end in crt key; do {} /opt/etcd/ssl/tools.$end; done"
    with broken(machines, "m1", files.format("mount --bind /opt/etcd/ssl/server.$end"), files.format("umount")):
        denied = machines.attempt("m1", "/opt/etcd/backup/bin/backup now").stderr
    assert "permission denied" in denied
    assert "quorum" not in denied


def test_a_store_that_answers_something_else_is_quoted(stack: Stack, machines: Machines) -> None:
    notice = "printf 'Match User keeper\\nForceCommand echo maintenance until noon\\n' >>/etc/ssh/sshd_config"
    remove = "sed -i '$d' /etc/ssh/sshd_config && sed -i '$d' /etc/ssh/sshd_config"
    with broken(machines, STORE, f"{notice} && systemctl reload ssh", f"{remove} && systemctl reload ssh"):
        assert "maintenance until noon" in failure_of(stack, "backup")


def test_a_unit_that_holds_back_the_start_is_named(stack: Stack, machines: Machines) -> None:
    unit = "-p Type=oneshot -p Before=network-online.target -p DefaultDependencies=no sleep 600"
    wait = f"systemctl stop etcd network-online.target && systemd-run --no-block --unit=wait-for-vpn {unit}"
    with broken(machines, "m2", f"{wait} && systemctl start --no-block etcd", "systemctl stop wait-for-vpn"):
        screen = failure_of(stack, "status")
    assert "systemd is busy with wait-for-vpn.service" in screen
    assert "systemctl status -- wait-for-vpn.service" in screen
    machines.run("m2", "systemctl start etcd")


def test_nothing_grows_on_a_host_from_change_to_change(stack: Stack, machines: Machines) -> None:
    counts = []
    for number in range(3):
        stack.configure({"settings": {"quota": f"{2049 + number}MiB"}})
        stack.up()
        counts.append(int(machines.run("m1", "find /opt/etcd/{settings,credentials,releases,revisions} | wc -l")))
    assert counts[0] < counts[1] == counts[2]
