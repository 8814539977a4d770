"""After a successful run, no client receives values through a watch that its permissions do not allow any more."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome


def check(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    is_claimed = outcome.line[:2] == ("pulumi", "up") or outcome.line[0] == "status"
    if outcome.code or not is_claimed:
        return
    for name in filter(after.has_quorum, after.configuration.names):
        machine = after.machines[name]
        for watch in sorted(machine.watches):
            if not machine.data.users.can_read(*watch):
                yield f"promise: {watch.user} has lost access to {watch.prefix}, but still watches it at {name}"
    if outcome.line[0] == "pulumi" and after.configuration.authentication:
        users = next(after.machines[name].data.users for name in after.machines if after.has_quorum(name))
        if not after.configuration.other_client and users.can_read("other", "/other/"):
            yield "promise: the client other was removed, but can still read"
