"""Installations and uploads that hang end at `limits.step`, and the next run finishes them. Slow ones continue."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers.members import only, voters
from tests.engine.helpers.packages import serve
from tests.engine.helpers.sshd import PROXY
from tests.engine.helpers.stack import Stack
from tests.engine.helpers.time_servers import CHRONY_IN_A_CONTAINER
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak
both_clients = pytest.mark.parametrize("login", [{}, {"proxy_command": PROXY}], ids=["direct", "relayed"])

LOGIN = {"connect": "60s", "observe": "120s"}  # only `step` is tested here
SHORT, USUAL = {"limits": LOGIN | {"step": "10s"}}, {"limits": LOGIN}
HANG = "#!/bin/sh\\nexec sleep 3600\\n"
# Stops the SFTP server as soon as it has opened the upload.
STALL = """while :; do
  for pid in $(cut -d/ -f3 <<<"$(grep -lE '^(sftp-server|sshd)' /proc/[0-9]*/comm)"); do
    if readlink /proc/$pid/fd/* | grep -q archive; then kill -STOP $pid; exit; fi
  done
  sleep 0.2
done"""
# Drops what exceeds 1 MB/s.
THROTTLE = """nft -f - <<END
table inet slow { chain input { type filter hook input priority -9; tcp dport 22 meta length > 1000 \
limit rate over 1 mbytes/second drop; }; }
END"""


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """A new machine for each test."""
    with made("deadline", 1) as those:
        yield those


def failure(stack: Stack) -> str:
    return one_line(stack.failed_up().partition("Diagnostics:")[2])


@both_clients
def test_useradd_that_hangs_is_stopped(stack: Stack, machines: Machines, login: dict[str, str]) -> None:
    stack.configure(only(machines, "m1", **login) | SHORT)
    machines.run("m1", f"mv /usr/sbin/useradd /root/ && printf '{HANG}' | install /dev/stdin /usr/sbin/useradd")
    failed = failure(stack)
    assert "m1: the installation made no progress within limits.step, 10 s" in failed, failed
    assert "on the host of m1 failed while preparing the user etcd" in failed, failed
    assert machines.attempt("m1", "grep -qx sleep /proc/[0-9]*/comm").returncode != 0

    machines.run("m1", "mv /root/useradd /usr/sbin/")
    stack.configure(USUAL)
    stack.up()
    assert voters(machines) == ["m1"]
    stack.configure(SHORT)
    assert not re.search(r"-(install|upload) +(update|replace)", stack.pulumi("preview"))


def test_package_that_hangs_is_finished_by_the_next_run(stack: Stack, machines: Machines) -> None:
    stack.configure({"time": {"servers": ["192.0.2.1"]}} | SHORT)
    serve(machines, "m1", "chrony")
    machines.run("m1", CHRONY_IN_A_CONTAINER)
    machines.run("m1", f"printf '{HANG}' | install /dev/stdin /usr/sbin/ucf")  # chrony's postinst runs it
    failed = failure(stack)
    assert re.search(r"It was running: [^.]*dpkg", failed), failed
    assert "failed while configuring the time servers" in failed, failed

    machines.run("m1", "rm /usr/sbin/ucf")
    stack.configure(USUAL)
    stack.up()
    assert "192.0.2.1" in machines.run("m1", "chronyc -n sources")


@both_clients
def test_stalled_upload_is_stopped_but_a_slow_one_is_not(
    stack: Stack, machines: Machines, login: dict[str, str]
) -> None:
    stack.configure(only(machines, "m1", **login) | SHORT)
    machines.run("m1", THROTTLE)
    machines.run("m1", f"cat >/root/stall <<'END'\n{STALL}\nEND\nsystemd-run timeout 300 bash /root/stall")
    failed = failure(stack)
    assert re.search(r"m1: the upload of \S+ made no progress within limits.step, 10 s", failed), failed

    done = stack.up()
    [seconds] = re.findall(r"-software-upload created \((\d+)s\)", done)
    assert int(seconds) > 15, "the upload did not take longer than the limit"
    assert voters(machines) == ["m1"]


def test_upload_that_cannot_open_its_file_is_stopped(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "sed -i 's/^Subsystem.*/Subsystem sftp internal-sftp/' /etc/ssh/sshd_config")
    machines.run("m1", "systemctl restart ssh")
    [upload] = set(re.findall(r"\.etcd-cluster-[\w.-]+\.archive", stack.pulumi("preview", "--json")))
    stack.configure(only(machines, "m1", proxy_command=PROXY) | SHORT)
    machines.run("m1", f"mkfifo /root/{upload}")
    failed = failure(stack)
    assert f"m1: the upload of ~/{upload} made no progress within limits.step, 10 s" in failed, failed
    stack.configure(USUAL)
    stack.up()
