"""`history` says who has changed what, also after a failure, a restore or the loss of a host."""

import getpass
import json
import socket

import pytest

from etcd_cluster.state.history import MOST_ITEMS, MOST_RUNS, HistoryEntry, bounded, merged_history
from tests.walk.commands import STATUS, UP, command
from tests.walk.configuration import Hardware
from tests.walk.etcd import settle
from tests.walk.histories import cluster, configure, killed_when, lose_host
from tests.walk.refusals.case import User
from tests.walk.world import World


def history(world: World) -> list[dict]:
    return json.loads(command(world, "history", "--json").message)


def test_a_run_is_listed_with_its_operator_edits_and_steps() -> None:
    world = cluster()
    configure(world, settings="faster", pause_after=1)
    command(world, *UP)
    creation, change = history(world)
    assert (creation["result"], creation["steps"][0]) == ("succeeded", "bootstrap a new cluster on m1, m2, m3")
    assert (change["operator"], change["machine"]) == (getpass.getuser(), socket.gethostname())
    assert (change["command"], change["result"], change["steps"]) == ("pulumi up", "paused", ["restart m2"])
    assert "pause_after" in change["edits"]
    assert "done: restart m2" in command(world, "history").message


def test_an_edit_that_needs_no_step_is_listed() -> None:
    world = cluster()
    configure(world, pause_after=1)
    command(world, *UP)
    assert (history(world)[-1]["edits"], history(world)[-1]["steps"]) == (["pause_after"], [])


def test_only_the_run_that_needs_an_override_has_its_reason(monkeypatch: pytest.MonkeyPatch) -> None:
    world, user = cluster(), User(monkeypatch)
    user.set("promotion.from", "staging")
    user.set("promotion.override", "staging is not created yet")
    configure(world, settings="faster")
    assert command(world, *UP).code == 0
    assert command(world, "restart", "m1").code == 0
    assert [entry["override"] for entry in history(world)] == ["", "staging is not created yet", ""]


def test_failed_and_killed_runs_are_listed() -> None:
    world = cluster()
    configure(world, settings="refused")
    assert command(world, *UP).code == 1
    configure(world, settings="faster")
    world = killed_when(lambda now: now.machines["m2"].current.settings == "faster-2", world)
    failed, killed = history(world)[1:]
    assert (failed["result"], killed["result"], killed["steps"][0]) == ("failed", "not finished", "restart m2")


def test_what_changes_nothing_is_not_listed() -> None:
    world = cluster()
    for line in (UP, STATUS, ("converge",), ("defrag", "--dry-run"), ("restore", "--abort")):
        command(world, *line)
    configure(world, version="3.5.40")
    assert (command(world, *UP).code, len(history(world))) == (3, 1)


def test_the_history_outlives_a_restore_and_the_loss_of_hosts() -> None:
    world = cluster()
    assert command(world, "backup").code == 0
    for name in ("m1", "m2"):
        lose_host(world, name)
    settle(world)
    assert command(world, "restore", "--yes", "--lost", "m1,m2").code == 0
    creation, restore = history(world)
    assert (creation["command"], restore["command"], restore["source"][:7]) == ("pulumi up", "restore", "backup ")
    assert "was not read: m1, m2" in command(world, "history").progress
    lose_host(world, "m3")
    assert command(world, "history").code == 1


@pytest.mark.slow
def test_the_history_outlives_the_replacement_of_all_vms() -> None:
    world = cluster(vms=Hardware())
    before = history(world)
    configure(world, vms=Hardware(image=2))
    assert command(world, *UP).code == 0
    assert history(world)[: len(before)] == before


def test_no_password_is_in_the_history() -> None:
    world = cluster(authentication=True, keeps_gateway=True)
    configure(world, kept_password="a-new-password")
    assert command(world, *UP).code == 0
    assert history(world)[-1]["edits"] == ["clients.third.password"]
    assert "a-new-password" not in world.machines["m1"].history


def test_the_history_is_bounded_and_skips_damaged_lines() -> None:
    fields = {"operator": "o", "machine": "m", "stack": "s", "command": "c"}
    lines = [HistoryEntry(time=seconds, **fields).model_dump_json() for seconds in range(MOST_RUNS + 1)]
    entries = merged_history(["\n".join(lines), f"{lines[0][:20]}\n\0\n[]\n{lines[-1]}"])
    assert [entry.time.timestamp() for entry in entries] == [*range(1, MOST_RUNS + 1)]
    assert bounded(["step " * 100] * 100)[MOST_ITEMS:] == (f"and {100 - MOST_ITEMS} more",)
