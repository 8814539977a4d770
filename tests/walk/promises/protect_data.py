"""While today's configuration has `machine.protect_data`, no run deletes a data volume without the user's consent."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome


def check(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    if not before.configuration.protect_data or before.is_deletion_confirmed:
        return
    if outcome.line[1:2] == ("refresh",):
        return  # it only forgets a volume that is gone
    if outcome.line[1:2] == ("destroy",) and before.deleting_verb == "up":
        return  # the program no longer has the cluster, nor its arguments
    has_passed_checks = before.stack.applied and not (before.stack.client_files or before.stack.last_backup)
    if outcome.line[1:2] == ("destroy",) and has_passed_checks:
        return  # Pulumi runs no command of ours before it continues an interrupted destroy
    for name in sorted(before.stack.vms.keys() - after.stack.vms.keys()):
        if name not in before.stack.unprotected_by_hand:
            yield f"promise: the data volume of {name} was deleted, although machine.protect_data is true"
        if before.stack.vms[name].is_protected:
            yield f"promise: the protected data volume of {name} was deleted"
