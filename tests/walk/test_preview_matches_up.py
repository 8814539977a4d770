"""Every kind of refusal stops `pulumi up --skip-preview` before it changes a resource, or is listed with its reason.

Seeded walks check the same after each `pulumi up` (agreement.py). tests/components/test_effects.py checks that the
program predicts the real desired state.
"""

import ast
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from etcd_cluster.components.bridge import probe
from etcd_cluster.plan import steps
from tests.helpers.sources import parse_file
from tests.walk import edges, histories
from tests.walk.commands import UP, command
from tests.walk.configuration import CLIENT_HOSTS, Declared, Hardware
from tests.walk.etcd import settle
from tests.walk.events import lose_state
from tests.walk.histories import cluster, configure
from tests.walk.hosts import Run
from tests.walk.laws import BrokenLawError
from tests.walk.program.runs import run_pulumi
from tests.walk.world import Machine, World

PLAN = Path(steps.__file__).parent
COMPONENTS = Path(probe.__file__).parents[1]
History = Callable[[World], object]


def edit(**keys: object) -> History:
    return lambda world: configure(world, **keys)


def stop(name: str) -> History:
    return lambda world: world.machines[name].stop()


def clone_m1_as_m4(world: World) -> None:
    world.machines["m4"] = world.copy().machines["m1"]
    world.machines["m4"].stop()


def host_of_other_stack(world: World) -> None:
    m1 = world.machines["m1"]
    world.machines["m4"] = Machine(
        identity=m1.identity.replace(world.stack.prefix, "c-other").replace('"cluster_id": "', '"cluster_id": "9')
    )


def unlink_data_of_m1(world: World) -> None:
    world.machines["m1"].is_unlinked = True


def lose_client(world: World) -> None:
    world.nodes["db1"].power = "silent"


def pause_a_change(world: World) -> None:
    configure(world, pause_after=1, settings="faster")
    assert command(world, *UP).code == 0


def resize(world: World) -> None:
    configure(world, vms=world.configuration.vms._replace(memory=2))


def new_image(world: World) -> None:
    configure(world, vms=world.configuration.vms._replace(image=2))


FASTER = edit(settings="faster")
VMS = {"vms": Hardware()}
# By the function that builds the refusal: the first cluster, what happens to it, and the edit.
CASES: dict[str, tuple[dict, History | None, History]] = {
    "release_change": ({"version": "3.5.40"}, None, edit(version="3.7.3")),
    "refuse_rebuild_of_only_member": ({"size": 1}, None, histories.rebuild_m1),
    "lasting_alarms": ({}, histories.fill_database, FASTER),
    "refuse_pause_in_alarm": ({}, histories.fill_database, edit(quota=4, pause_after=1)),
    "needs_repair": ({}, histories.damage_data, edit(pause_after=1)),
    "copy_of_member": ({}, clone_m1_as_m4, histories.add_m4),
    "foreign_cluster": ({}, host_of_other_stack, histories.add_m4),
    "removing_from_a_weak_cluster": ({}, histories.damage_data, histories.remove_m1),
    "joining_a_weak_cluster": ({}, histories.damage_data, histories.add_m4),
    "joining_without_peers": ({}, unlink_data_of_m1, edit(members=(Declared("m1"),))),
    "joining_with_another_minor": (VMS, histories.add_m4, edit(version="3.7.3")),
    "refuse_joins_in_pause": ({}, pause_a_change, histories.add_m4),
    "refuse_machines_in_pause": (VMS, edit(pause_after=1), resize),
    "refuse_enabling_in_pause": (
        {"authentication": False},
        None,
        edit(authentication=True, settings="faster", pause_after=1, generation=2),
    ),
    "_refuse_loss": ({}, None, edit(members=(Declared("m4"),))),
    "stopping_needed_member": (VMS, stop("m3"), resize),
    "leaving_a_weak_cluster": (VMS, histories.damage_data, histories.rebuild_m1),
    "leaving_last": (VMS | {"size": 1}, None, new_image),
    "refuse_lost_names": ({"clients": CLIENT_HOSTS, "domain": "a"}, lose_client, edit(domain="b")),
}
# The kinds that have no case above, by the reason. `early_refusal` does not tell kinds apart.
WITHOUT_CASE = {
    "the model cannot produce it; an engine test runs it with --skip-preview": (
        "mixed_up_hosts moved_members renamed_members"
    ),
    "the program raises it while it declares the CAs, in the preview and in `up`": (
        "_refuse_generation _refuse_return_to_revoked refuse_idle_revocation"
    ),
    "it needs a fact that the model lacks or that takes a long history; `preview` returns it like those above": (
        "refuse_taken_port unless_disk_blocks _refusal refuse_small_quota refuse_gateway refuse_unread other_cluster "
        "two_clusters other_bootstrap data_from_before_restore refuse_replacing_only_voter refuse_lock_out "
        "refuse_running_copies refuse_missing_password refuse_password_change bootstrap_interrupted "
        "data_lost_during_bootstrap members_changed_during_bootstrap release_changed_during_bootstrap foreign_etcd "
        "foreign_data _refuse_blind_bootstrap refuse_expelled refuse_forced_cluster refuse_previous_user "
        "refuse_full_disks"
    ),
    "the preview only warns, because a host is unreachable or lacks files, or it is an error of another command": (
        "nothing_to_plan_from unreachable_before_bootstrap unreachable_host unreachable_newcomer refuse_missing_files "
        "joining_unseen_cluster leaving_unseen_cluster refuse_findings uninstalling_member refuse_unknown_owner "
        "refuse_without_restore"
    ),
    "EXEMPT: without quorum, only such a run can install the files and record the hosts that a restore needs": (
        "cluster_lost no_quorum _without_quorum leaving_without_quorum only_a_minority_configured "
        "refuse_during_restore refuse_during_abort"
    ),
}
OTHER_COMMANDS = {"keys", "maintenance", "restore"}  # folders of the planner that no preview calls
BEFORE_FIRST_RESOURCE = {"adoption"}  # `Adoption.check` asks these, in the preview and in `up`
# Each function of the program that behaves differently in a preview, and can refuse.
ONLY_IN_PREVIEW = {
    "print_preview": "`refuse_like_preview` asks the same function",
    "refuse_blocked_replacements": "EXEMPT: it only guesses from values that a preview does not know",
}
# These refuse in `pulumi up` at least what they refuse in a preview.
NOT_IN_EVERY_PREVIEW = {
    "_require_known_cluster",
    "check",
    "refuse_like_preview",
    "refuse_unfit_hypervisors",
    "request_first_signatures",
}


def functions_in(folder: Path):
    for file in folder.rglob("*.py"):
        for node in ast.walk(parse_file(file)):
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                called = {
                    ast.unparse(call.func).split(".")[-1] for call in ast.walk(node) if isinstance(call, ast.Call)
                }
                yield file, node.name, called


def checked_cluster(**keys: object) -> World:
    world = cluster(**keys)
    world.checks_previews = True
    return world


def planned_operations(world: World) -> set[str]:
    """Return what a preview plans for commands and VMs."""
    edges.runs[:] = [Run(world)]
    steps = run_pulumi(edges.runs[-1], ("up",), is_preview=True).steps
    return {str(step) for step in steps if step.name.endswith(("-rollout", "-membership", "-install", "-domain"))}


def test_every_kind_of_refusal_has_a_case_or_a_reason() -> None:
    builders = {"refusal", "after_repair", "Refusal"}
    kinds = {
        name
        for file, name, called in functions_in(PLAN)
        if called & builders and name not in builders and file.parent.name not in BEFORE_FIRST_RESOURCE
        if file.parent.name not in OTHER_COMMANDS or file.name == "unfinished.py"
    }
    assert sorted(kinds) == sorted([*CASES, *" ".join(WITHOUT_CASE.values()).split()])


def test_no_other_check_of_the_program_refuses_only_in_a_preview() -> None:
    """EXEMPT is also `probe: false`: no host is asked before the commands, whose own guards decide."""
    refusing = {"RunError", "RefusedRunError", "run_error", "_failed_check", "show_review", "print_preview"}
    found = {name for _, name, called in functions_in(COMPONENTS) if "is_dry_run" in called and called & refusing}
    assert found == {*ONLY_IN_PREVIEW, *NOT_IN_EVERY_PREVIEW}


@pytest.fixture
def builders(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """The functions that are running when a refusal is built."""
    names: set[str] = set()

    def note(*_: object) -> None:
        frame = sys._getframe()
        while frame := frame.f_back:
            names.add(frame.f_code.co_name)

    create = steps.Refusal.__init__
    monkeypatch.setattr(steps.Refusal, "__init__", lambda self, **fields: (note(), create(self, **fields))[1])
    return names


@pytest.mark.parametrize("kind", CASES)
def test_up_without_a_preview_refuses_in_time_and_the_edit_can_be_undone(kind: str, builders: set[str]) -> None:
    keys, fault, change = CASES[kind]
    world = checked_cluster(**keys)
    applied = world.configuration
    if fault:
        fault(world)
    applied = world.previous or applied
    change(world)
    settle(world)
    previewed, before = command(world, *UP), world.copy()
    assert (previewed.code, kind in builders) == (3, True), previewed.message

    refused = command(world, *UP, "--skip-preview")
    assert (refused.code, refused.message) == (3, previewed.message)
    assert world.stack == before.stack
    assert [(one.installed, one.current) for one in world.machines.values()] == [
        (one.installed, one.current) for one in before.machines.values()
    ]
    are_due, world.configuration = world.configuration.renewals, applied  # no edit takes that back
    assert are_due or planned_operations(world) <= {"update c-rollout"}


def fail_and_revert(world: World) -> tuple[str, ...]:
    configure(world, settings="refused")
    assert command(world, *UP).code
    configure(world, settings="plain")
    return ()


def replace_installation(world: World) -> tuple[str, ...]:
    return "--replace", world.stack.resources["m1-install"].urn


@pytest.mark.slow
@pytest.mark.parametrize("history", [fail_and_revert, replace_installation])
def test_up_refuses_in_time_if_it_changes_resources_without_an_edit(history) -> None:
    world = cluster()
    options = history(world)
    world.machines["m2"].forced = world.machines["m2"].current
    before = world.copy()
    assert "force-new-cluster is set on m2" in command(world, *UP, "--skip-preview", *options).message
    assert world.stack == before.stack


def test_the_law_fails_if_up_does_not_ask(monkeypatch: pytest.MonkeyPatch) -> None:
    world = checked_cluster(version="3.5.40")
    configure(world, version="3.7.3")
    monkeypatch.setattr(probe, "early_refusal", lambda *_, **__: None)
    with pytest.raises(BrokenLawError, match="law 5: 'up --skip-preview' changes resources"):
        command(world, *UP)


def adopted_cluster_with_a_repair() -> World:
    world = checked_cluster()
    cluster_id = world.stack.cluster_id
    lose_state(world)
    configure(world, adopt=cluster_id)
    assert command(world, *UP).code == 0
    world.machines["m3"].power = "silent"
    assert command(world, *UP).code == 0
    world.machines["m2"].files = ""
    return world


def test_up_repairs_what_the_preview_plans_after_an_adoption_while_a_host_is_away() -> None:
    world = adopted_cluster_with_a_repair()
    assert "update the firewall on" in command(world, *UP).progress


def test_the_law_fails_if_up_overlooks_a_repair(monkeypatch: pytest.MonkeyPatch) -> None:
    world = adopted_cluster_with_a_repair()
    monkeypatch.setattr(probe, "is_repair_needed", lambda _: False)
    with pytest.raises(BrokenLawError, match="law 5: 'pulumi up' has not done what the preview planned"):
        command(world, *UP)
