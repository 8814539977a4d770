"""After a successful run that adds `revoke_former`, no member accepts a client with a previous key."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from tests.walk.certificates import authorities_in
from tests.walk.contents import Contents
from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome


def check(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    applied = before.stack.applied
    is_added = after.configuration.revoke and applied and not applied.revoke
    if outcome.line[:2] != ("pulumi", "up") or outcome.code or not is_added:
        return
    for name in after.configuration.names:
        machine = after.machines[name]
        files = machine.running or machine.current
        if machine.power != "lost" and files and _previous_cas(before) & _client_cas(files):
            yield f"promise: revoke_former was added, but {name} still accepts a previous key"


def _previous_cas(world: World) -> set[str]:
    """Return the CAs that a rotation replaces, or the present one if there is no rotation."""
    phase, own = world.stack.completed, f"{world.stack.number}g"
    trusted = {name for one in world.machines.values() if one.current for name in _client_cas(one.current)}
    if phase.adopted:
        return {name for name in trusted if not name.startswith(own)}
    return {name for name in trusted if name.startswith(f"{own}{phase.generation - (phase.phase != 'done')}")}


def _client_cas(files: Contents) -> set[str]:
    return set(authorities_in(files.files["client-ca"]))
