"""An existing host keeps its data when etcd is uninstalled, unless today's configuration says `delete_data`."""

from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome


def check(before: World, after: World, _: Outcome) -> Iterator[str]:
    if before.configuration.on_leave == "delete_data":
        return
    for name in before.stack.members.keys() - before.stack.vms.keys():
        is_uninstalled = before.machines[name].installed and not after.machines[name].installed
        if is_uninstalled and _writes_on(before, name) - _writes_on(after, name):
            yield f"promise: the data of {name} was deleted, although on_leave says to keep it"


def _writes_on(world: World, name: str) -> set[int]:
    """Return the writes on this host and on previous hosts, without those in backups."""
    return replace(world, machines={name: world.machines[name]}, store=[], files={}).writes
