"""A command fails if the requested state does not hold at its end, although the plan is empty."""

from collections.abc import Callable

import pytest

from etcd_cluster.plan import planner
from etcd_cluster.plan.rollout import rollout
from tests.helpers.wrapping import one_line
from tests.walk.commands import STATUS, UP, command, ending
from tests.walk.histories import cluster, configure, previewed
from tests.walk.scripts import Shell

TIMEOUT = "etcdserver: request timed out"


def fail_writes(monkeypatch: pytest.MonkeyPatch) -> None:
    inspect = Shell._inspect
    monkeypatch.setattr(
        Shell, "_inspect", lambda shell: inspect(shell) + f"write_error {TIMEOUT}\n" * bool(shell["WRITE"])
    )


@pytest.mark.parametrize("edit", [{}, {"settings": "faster"}], ids=["without changes", "with a change"])
def test_up_fails_if_healthy_members_accept_no_write(edit: dict, monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    configure(world, **edit)
    with monkeypatch.context() as patch:
        fail_writes(patch)
        assert TIMEOUT not in previewed(world)
        failed = command(world, *UP)
        assert (failed.code, TIMEOUT in one_line(failed.message), command(world, *STATUS).code) == (1, True, 4)
    assert (command(world, *UP).code, command(world, *STATUS).code) == (0, 0)


@pytest.mark.parametrize("name", ["converge", "defrag"])
def test_a_typed_command_ends_with_code_4_if_no_write_is_accepted(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    fail_writes(monkeypatch)
    code, output = ending(world, name, "--stack", "s")
    assert (code, "needs attention: a write has failed" in output) == (4, True)


def forget_accounts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(planner, "with_account_steps", lambda planned, *_: planned)


def forget_files(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rollout, "_plan_file_sets", lambda *_: ())


@pytest.mark.parametrize(
    ("forget", "edit", "difference"),
    [
        (forget_accounts, {"other_client": ""}, "this is not done: delete the user other"),
        (forget_files, {"settings": "faster"}, "do not run their configured files: m1, m2, m3"),
        (forget_files, {"generation": 2, "revoke": True}, "m1, m2, m3: clients with a revoked key can still connect"),
    ],
)
def test_up_fails_if_the_planner_forgets_a_change(forget: Callable, edit: dict, difference: str, monkeypatch) -> None:
    world = cluster(authentication=True, keeps_gateway=True)
    configure(world, **edit)
    forget(monkeypatch)
    failed = command(world, *UP)
    assert (failed.code, difference in one_line(failed.message)) == (1, True), failed.message
