"""If `status` exits with code 0, the hosts make and keep backups as the last finished run configured."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from tests.walk.contents import meanings
from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome


def check(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    applied = after.stack.applied
    if outcome.line[0] != "status" or outcome.code or applied is None:
        return
    setups = {name: meanings.get(after.machines[name].setup) for name in after.serving}
    if set(setups.values()) == {after.configuration.setup}:
        return  # a run can be killed during its last deletions, when all hosts have its change
    for name, setup in setups.items():
        if name in applied.names and setup != applied.setup:
            yield f"promise: status has succeeded, but {name} has '{setup}', not '{applied.setup}'"
