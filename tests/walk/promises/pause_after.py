"""A successful run has changed no more members than `pause_after` allows, or it says which rule overrode it."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from tests.walk.contents import wanted_files
from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome


def check(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    limit, names = after.configuration.pause_after, after.configuration.names
    if outcome.line[:2] != ("pulumi", "up") or outcome.code or not limit:
        return
    if "pause_after does not apply, because" in outcome.progress:
        return
    wanted = wanted_files(after.stack.file_sets).restart

    def members(world: World, *, with_change: bool) -> set[str]:
        active = {name: world.machines[name].current for name in names}
        return {name for name, one in active.items() if one and (one.restart == wanted) == with_change}

    changed = members(after, with_change=True)
    was_pending = members(before, with_change=False).intersection(before.serving)
    if was_pending and changed - members(before, with_change=True) and len(changed) > limit:
        yield f"promise: pause_after is {limit}, but {sorted(changed)} have the change"
    vms = {name: vm for name, vm in before.stack.vms.items() if name in names and name in before.serving}
    replaced = [name for name, vm in vms.items() if after.stack.vms[name].domain != vm.domain]
    if len(replaced) > limit:
        yield f"promise: pause_after is {limit}, but the VMs of {replaced} were replaced"
