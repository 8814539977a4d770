"""An unhealthy member is reported with its cause, or else with evidence from which an administrator finds it."""

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.members import ETCDCTL, listed, named, only, set_members, wait_until
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line
from tests.soak.events import release

pytestmark = pytest.mark.soak

UNITS = "/run/systemd/system"
DROP_IN = f"{UNITS}/etcd.service.d/fault.conf"
RESTART = "systemctl restart --no-block etcd"
TIMEOUT = "within limits.step"


class Fault(NamedTuple):
    cause: str  # commands on the host
    repair: str
    printed: str  # a pattern for the text that shows the cause


def in_unit(text: str, printed: str) -> Fault:
    cause = f"mkdir -p {UNITS}/etcd.service.d; printf '{text}\\n' >{DROP_IN}; systemctl daemon-reload"
    return Fault(f"{cause}; systemctl stop etcd; {RESTART}", f"rm {DROP_IN}; systemctl daemon-reload", printed)


UNLOCK = f"printf '[Service]\\nType=oneshot\\nExecStart=/bin/false\\n' >{UNITS}/unlock-disk.service"
DEPENDENCY = in_unit("[Unit]\\nRequires=unlock-disk.service\\nAfter=unlock-disk.service", r"unlock-disk\.service")
UNKNOWN_FAULTS = {
    "few open files": in_unit("[Service]\\nLimitNOFILE=12", "too many open files|file descriptor limit"),
    "no IP sockets": in_unit(
        "[Service]\\nRestrictAddressFamilies=\\nRestrictAddressFamilies=AF_UNIX", "address family not supported"
    ),
    "no fsync": in_unit("[Service]\\nSystemCallFilter=~@sync", "operation not permitted"),
    "missing hook": in_unit("[Service]\\nExecStartPre=/usr/local/bin/register", "/usr/local/bin/register"),
    "failed dependency": DEPENDENCY._replace(cause=f"{UNLOCK}; {DEPENDENCY.cause}"),
    "noexec": Fault(
        f"mount -o bind,noexec /opt/etcd/releases /opt/etcd/releases; {RESTART}", "umount /opt/etcd/releases", "noexec"
    ),
    "loopback down": Fault("ip link set lo down", "ip link set lo up", "loopback interface"),
}


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    config = machines.config("evidence", limits={"step": "60s"}, allow=["no_backups"])
    stack = Stack("evidence", tmp_path_factory.mktemp("evidence"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def status(stack: Stack) -> str:
    done = stack.attempt_operation("status")
    print(done.stdout)  # noqa: T201  pytest shows it after a failure, and with -s
    assert done.returncode == 4, done.stdout + done.stderr
    return one_line(done.stdout)


def has_failed(machines: Machines, name: str) -> bool:
    return machines.run(name, "systemctl show etcd -P SubState").strip() in {"auto-restart", "dead", "running"}


@pytest.mark.parametrize("name", UNKNOWN_FAULTS)
def test_status_the_preview_and_up_show_the_cause_of_a_fault(name: str, cluster: Stack, machines: Machines) -> None:
    fault = UNKNOWN_FAULTS[name]
    machines.run("m2", fault.cause)
    try:
        wait_until(name, lambda: has_failed(machines, "m2"), 60)
        outputs = [status(cluster), cluster.run("preview").text, cluster.failed_up()]
    finally:
        machines.run("m2", fault.repair)
    for output in outputs:
        assert re.search(fault.printed, output), output
        assert "Scheduled restart" not in output
    # etcd keeps running without its loopback interface, so only then does `up` have a reason to wait.
    assert (TIMEOUT in outputs[2]) == (name == "loopback down")
    cluster.up()
    cluster.operation("status")


def test_the_answer_is_the_same_at_every_moment_of_a_crash_loop(cluster: Stack, machines: Machines) -> None:
    """A start takes longer than the pause before it, so most observations begin during a start."""
    fault = in_unit('[Service]\\nRestartSec=500ms\\nExecStartPre=/bin/sh -c "sleep 1; echo no licence; exit 3"', "")
    machines.run("m2", fault.cause)
    try:
        wait_until("a restart", lambda: machines.run("m2", "systemctl show etcd -P NRestarts").strip() != "0", 60)
        answers = [json.loads(cluster.attempt_operation("status", "--json").stdout)["members"][1] for _ in range(6)]
    finally:
        machines.run("m2", fault.repair)
    assert {tuple(answer["evidence"]) for answer in answers} == {("no licence",)}
    assert len({json.dumps([re.sub(r"\d+ restarts", "", one["health"]), one["fix"]]) for one in answers}) == 1
    cluster.up()


def test_up_repairs_the_owner_of_certificates_without_a_restart(cluster: Stack, machines: Machines) -> None:
    names = ("m1", "m2", "m3")
    starts = [machines.run(name, "systemctl show etcd -P InvocationID") for name in names]
    for name in names:
        machines.run(name, "chown -R root:root /opt/etcd/ssl/ && chmod 600 /opt/etcd/ssl/*")
    printed = status(cluster)
    assert "etcd does not answer clients, because the user etcd does not own /opt/etcd/current/ssl" in printed
    assert "restore" not in printed
    assert "make the user etcd the owner of its files on m1, m2, m3" in cluster.up()
    cluster.operation("status")
    assert [machines.run(name, "systemctl show etcd -P InvocationID") for name in names] == starts


def test_up_does_not_wait_for_a_member_that_cannot_read_its_key(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "chmod 0 /opt/etcd/ssl/server.key")
    command = "chown etcd: /opt/etcd/ssl/server.key && chmod u+r /opt/etcd/ssl/server.key"
    outputs = [status(cluster), cluster.failed_up()]
    machines.run("m2", command)
    for output in outputs:
        assert "the user etcd cannot open /opt/etcd/ssl/server.key" in output
        assert command in output
        assert TIMEOUT not in output
    cluster.operation("status")


def test_a_disk_without_inodes_gets_a_warning_and_then_its_cause(cluster: Stack, machines: Machines) -> None:
    data = "/opt/etcd/data"
    machines.run(
        "m3",
        f"set -e; systemctl stop etcd; mount -t tmpfs -o size=1g,nr_inodes=200,uid=$(id -u etcd),mode=700 tmpfs /mnt;"
        f"cp -a {data}/member /mnt; mount --bind /mnt {data}; umount /mnt; systemctl start etcd;"
        f"mkdir {data}/cache; touch {data}/cache/{{1..200}} || true",
    )
    warned = cluster.attempt_operation("status", "--strict", "--json")
    assert warned.returncode == 4
    [warning] = [text for text in json.loads(warned.stdout)["warnings"] if "inodes" in text]
    assert warning.startswith("m3: only 0 of 200 inodes are free")
    assert machines.run("m3", warning.splitlines()[-1]).split()[-1] == f"{data}/cache"
    machines.run("m3", f"systemctl stop etcd; rm -f {data}/member/wal/*.tmp; touch {data}/cache/x{{1..9}}; {RESTART}")
    wait_until("the exit", lambda: "auto-restart" in machines.run("m3", "systemctl show etcd -P SubState"), 60)
    assert f"etcd exits because the file system of {data} has no free inodes" in status(cluster)
    machines.run("m3", f"rm -r {data}/cache")
    cluster.up()
    assert "inodes" not in cluster.attempt_operation("status").stdout


@pytest.mark.usefixtures("the_lab")
@pytest.mark.parametrize("version", ["3.5.37", "3.6.18"])
def test_a_voter_that_never_started_is_named_and_its_fix_loses_nothing(version: str, tmp_path) -> None:
    lab("release", version)
    with made("voter", 2) as machines:
        allow = ["no_backups", "even_size"]
        config = machines.config("voter", release=release(version), allow=allow) | only(machines, "m1")
        stack = Stack("voter", tmp_path, config)
        stack.secret("ssh.private_key", machines.key)
        stack.up()
        url = f"https://{machines.machines[1]['address']}:2380"
        machines.run("m1", f"{ETCDCTL} put last write && {ETCDCTL} member add m2 --peer-urls {url}")
        cause = f"a voter was added at {url}, but never started"
        fix = "etcd-cluster restore --from m1 --stack voter"
        outputs = [status(stack), stack.failed_up()]
        machines.run("m1", RESTART)  # then etcd does not answer clients at all
        wait_until("the cause", lambda: cause in status(stack), 60)
        set_members(stack, machines, named("m1", "m2"))
        outputs += [stack.run("preview").text, stack.failed_up()]
        for output in outputs:
            assert cause in output
            assert fix in output
            assert "mount" not in output
        stack.operation("restore", "--from", "m1", "--yes")
        stack.up()
        assert len(listed(machines)) == 2
        assert machines.run("m2", "etcdctl get last --print-value-only") == "write\n"
        stack.operation("status")
        stack.forget()
