"""The commands of Pulumi that an administrator types, and what the walk notes about their results."""

from collections.abc import Sequence

from tests.simulated_pulumi.stack import Result
from tests.walk.agreement import preview_and_up
from tests.walk.contents import wanted_files
from tests.walk.hosts import Run
from tests.walk.program import advice
from tests.walk.program.runs import run_pulumi
from tests.walk.program.state import Stack
from tests.walk.world import World


def type_pulumi(run: Run, arguments: Sequence[str]) -> None:
    """Raise OperationError if the command fails, and KilledError if it is killed."""
    match arguments:
        case ["up", *_]:
            recorded = run.world.stack.outputs
            try:
                _up(run, arguments)
            finally:  # Pulumi records a run before its last deletions, in which it can still fail or be killed
                if run.world.stack.outputs != recorded:
                    _note_recorded(run.world)
            _note_success(run.world)
        case ["destroy", *options]:
            _destroy(run, options)
        case ["refresh", *_]:
            _require_success(run_pulumi(run, arguments))
        case ["state", "unprotect", *urns]:
            _unprotect(run.world.stack, urns)
        case _:
            raise NotImplementedError(f"pulumi {' '.join(arguments)}")


def _require_success(result: Result) -> None:
    if result.code:
        raise advice.first_error(result)


def _up(run: Run, arguments: Sequence[str], *, has_cluster: bool = True) -> None:
    skips_preview = "--skip-preview" in (*arguments, *run.world.option_variables)
    _require_success((run_pulumi if skips_preview else preview_and_up)(run, arguments, has_cluster=has_cluster))


def _note_success(world: World) -> None:
    _note_recorded(world)
    world.previous = world.configuration
    world.stack.unprotected_by_hand, world.is_destroy_wanted = frozenset(), False


def _note_recorded(world: World) -> None:
    stack = world.stack
    stack.applied = world.configuration
    wanted = wanted_files(stack.file_sets)
    active = [world.machines[name].current for name in world.configuration.names]
    if all(one and (one.release, one.settings) == (wanted.release, wanted.settings) for one in active):
        stack.periods.finish(wanted, world.hours)


def note_switches(before: World, after: World) -> None:
    """Tell the periods which file sets a `pulumi up` has activated."""
    changed = [one.current for name, one in after.machines.items() if one.current != before.machines[name].current]
    if wanted := wanted_files(after.stack.file_sets):
        after.stack.periods.note_switches([one for one in changed if one], wanted)


def _destroy(run: Run, options: Sequence[str]) -> None:
    """Destroy the stack, or take the cluster out of the user's own program."""
    world = run.world
    world.is_destroy_wanted = True
    if world.deleting_verb == "up":
        _up(run, ("up",), has_cluster=False)
    else:
        for is_preview in (True, False):
            _require_success(run_pulumi(run, ("destroy", *options), is_preview=is_preview))
    world.stack, world.previous = Stack(world.stack.number + 1, world.stack.pulumi), None
    world.is_destroyed, world.is_destroy_wanted, world.starts_anew = not world.starts_anew, False, False


def _unprotect(stack: Stack, urns: Sequence[str]) -> None:
    stack.pulumi.unprotect(None if "--all" in urns else urns)
    stack.unprotected_by_hand |= {name for name, vm in stack.vms.items() if not vm.is_protected}
