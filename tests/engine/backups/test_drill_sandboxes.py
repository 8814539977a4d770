"""The sandboxes of the drill and of the rescue with the real systemd, on a host without D-Bus."""

import json
import re
import shutil
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.stack import PROJECT, Stack

WITHOUT_BUS = "systemctl mask --now dbus.socket dbus.service && rm -f /run/dbus/system_bus_socket"
LEFT = (
    "ls -d /run/etcd-*-sandbox /opt/etcd/data/rescue 2>/dev/null; systemctl list-units --all --no-legend '*-sandbox*'"
)


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """One machine."""
    lab("restic")
    with made("sandbox", 1) as those:
        those.run("m1", WITHOUT_BUS)
        yield those


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """A cluster of one member, with backups."""
    backup = {"store": "/srv/shared/backups", "restic": {"archive": ".cache/restic/restic.deb"}}
    stack = Stack("sandbox", tmp_path_factory.mktemp("sandbox"), machines.config("test", backup=backup))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()
    shutil.rmtree(PROJECT / ".recovery" / stack.name, ignore_errors=True)


def test_the_timer_of_the_drill_has_a_fixed_time_of_day(stack: Stack, machines: Machines) -> None:  # noqa: ARG001
    timer = machines.run("m1", "systemctl show -p TimersCalendar -p RandomizedDelayUSec etcd-drill.timer")
    assert re.search(r"OnCalendar=\*-\*-\* \d\d:\d\d:00 UTC", timer)
    assert "RandomizedDelayUSec=0\n" in timer


def test_a_drill_passes_after_a_compaction_and_with_authentication(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "etcdctl put a 1 && etcdctl put a 2 && /opt/etcd/check/compact")
    assert "Authentication Status: true" in machines.run("m1", "etcdctl auth status")
    backup = json.loads(stack.operation("backup", "--json").stdout)
    drill = json.loads(stack.operation("drill", backup["id"], "--json").stdout)
    assert (drill["ended"], drill["reason"]) == ("passed", "")
    assert machines.run("m1", LEFT) == ""


@pytest.mark.soak
def test_the_unit_of_the_timer_runs_a_drill(stack: Stack, machines: Machines) -> None:
    stack.operation("backup")
    machines.run("m1", "rm -f /opt/etcd/backup/drill.json")
    machines.run("m1", "systemctl start etcd-drill; while systemctl is-active --quiet etcd-drill; do sleep 0.2; done")
    assert json.loads(machines.run("m1", "cat /opt/etcd/backup/drill.json"))["ended"] == "passed"


def test_the_data_of_a_member_that_does_not_run_are_rescued(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "etcdctl put rescued yes && etcdctl put one more && systemctl stop etcd")
    stack.operation("restore", "--from", "m1", "--yes")
    assert machines.run("m1", "etcdctl get rescued --print-value-only") == "yes\n"
    assert machines.run("m1", LEFT) == ""
