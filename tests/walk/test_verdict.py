"""Every command that changes a cluster ends with the verdict of `status`. A new command needs a line here."""

import io
import json
import sys
from typing import get_args

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.cli.shared.catalog import MODULES, load_command
from etcd_cluster.cli.shared.declaration import NO_RESULT
from etcd_cluster.plan.findings.differences import TROUBLES
from etcd_cluster.state.finding import Trouble
from tests.walk.commands import ending
from tests.walk.histories import cluster
from tests.walk.program.providers import run_command
from tests.walk.scripts import Shell

CHANGING = {  # with their arguments
    "converge": (),
    "defrag": (),
    "free-space": (),
    "restart": (),
    "reboot": (),
    "restore": ("--from", "m1", "--yes"),
    "restore-keys": ("/a", "--from", "latest", "--yes"),
    "join": ("m2",),
    "leave": ("m2",),
    "shutdown": ("m2",),
    "vacate": ("m2",),
}
WITHOUT_MODEL = {"restart", "reboot", "restore-keys"}  # their work is left out. The engine tests have it
OTHERS = {
    "they only read": "status preview plan history logs preflight observe report backups keys compare help",
    "they only read or wait, for Pulumi": "guard relay vm-address check-logins pre-destroy",
    "they write files on this machine": "init bundle clients promote",
    "they write to the backup store, or test it": "backup drill last-backup",
    "the process becomes etcdctl": "etcdctl run-etcdctl",
}


async def no_work(*_: object):
    return NO_RESULT


def verdict_of_status() -> str:
    status = json.loads(run_command("status", "--json", "--stack", "s").text)
    if not status["problems"]:
        return f"{status['cluster']} is healthy: {status['state']}\n"
    problems = "; ".join(status["problems"])
    advice = "For the cause and the fix, run:\n  etcd-cluster status --stack s\n"
    return f"{status['cluster']} needs attention: {problems}. {advice}"


def close_client_ports(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Shell, "_try_links", lambda shell: shell["TARGETS"] if shell["PLANE"] == "client" else "")


def fail_the_next_script(monkeypatch: pytest.MonkeyPatch) -> None:
    run = Shell.run

    def fail(_: Shell) -> str:
        monkeypatch.setattr(Shell, "run", run)
        raise OperationError("a fault")

    monkeypatch.setattr(Shell, "run", fail)


def test_every_command_is_known_to_change_a_cluster_or_not() -> None:
    others = " ".join(OTHERS.values()).split()
    assert sorted([*CHANGING, *others]) == sorted(MODULES)
    for command in map(load_command, others):
        assert not any((command.changes_cluster, command.detaches)), command.name


def test_every_trouble_has_its_words_in_the_verdict() -> None:
    assert TROUBLES.keys() == set(get_args(Trouble))


@pytest.mark.parametrize("is_closed", [False, True], ids=["open ports", "closed ports"])
@pytest.mark.parametrize("name", CHANGING)
def test_a_command_that_is_done_ends_with_the_verdict(name: str, is_closed: bool, monkeypatch) -> None:
    world = cluster()
    if name == "vacate":
        ending(world, "leave", *CHANGING[name], "--stack", "s")
    if name in WITHOUT_MODEL:
        monkeypatch.setitem(vars(load_command(name).action), "work", no_work)
    if is_closed:
        close_client_ports(monkeypatch)
    code, output = ending(world, name, *CHANGING[name], "--stack", "s")
    assert output.partition('{"cluster_id"')[0].endswith(verdict_of_status()), output
    assert (code, "open TCP port 2379" in output.replace("Open", "open")) == (4 * is_closed, is_closed)


@pytest.mark.parametrize("name", CHANGING)
def test_a_command_that_fails_ends_with_the_verdict(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    close_client_ports(monkeypatch)
    fail_the_next_script(monkeypatch)
    code, output = ending(world, name, *CHANGING[name], "--stack", "s")
    assert code == 1
    problems = "; ".join(json.loads(run_command("status", "--json", "--stack", "s").text)["problems"])
    assert f"\n{name} failed.\nc needs attention: {problems} (" in f"\n{output}", output


def test_a_rollout_of_pulumi_that_fails_ends_with_the_verdict(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    monkeypatch.setattr(sys, "stdin", io.StringIO(world.stack.rollout.stdin))
    fail_the_next_script(monkeypatch)
    assert ending(world, "converge")[1].endswith(f"converge failed.\n{verdict_of_status()}Cause: a fault\n")


@pytest.mark.parametrize("line", [("defrag", "--dry-run"), ("reboot",), ("defrag", "m9")])
def test_a_command_that_has_changed_nothing_ends_with_its_own_words(line: tuple[str, ...]) -> None:
    _, output = ending(cluster(1), *line, "--stack", "s")
    assert " is healthy: " not in output
    assert " needs attention: " not in output
