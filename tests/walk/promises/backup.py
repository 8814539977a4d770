"""If `status` exits with code 0, the hosts make and keep backups as the last finished run configured."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome


def check(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    applied = after.stack.applied
    if outcome.line[0] != "status" or outcome.code or applied is None:
        return
    for name in after.serving:
        if name in applied.names and after.machines[name].setup != applied.setup:
            yield f"promise: status has succeeded, but {name} has '{after.machines[name].setup}', not '{applied.setup}'"
