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
    for name in after.serving:
        setup = meanings.get(after.machines[name].setup)
        if name in applied.names and setup != applied.setup:
            yield f"promise: status has succeeded, but {name} has '{setup}', not '{applied.setup}'"
