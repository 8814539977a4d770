"""The hosts of members that have left the configuration. `converge` stops etcd there before it removes the members."""

from typing import Any

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.previous_output import previous_value
from etcd_cluster.operations.state.desired import Desired, DesiredMember


def former_members(desired: Desired) -> tuple[DesiredMember, ...]:
    """The former members, with their current logins; none if the stack cannot be read.

    Reads the stack only if a member may have left since the last run.
    """
    names = {target.name for target in desired.members}
    last = previous_value("members")
    if not desired.known_cluster or (last is not None and names.issuperset(last)):
        return ()
    try:
        there = other_recorded_members(names, export.export_stack(desired.stack))
    except OperationError:
        return ()
    from etcd_cluster.operations.stack.current_config import configured_login, read_spec  # noqa: PLC0415  its schema is slow to import

    spec = read_spec(desired.stack, desired.cluster) if there else None
    return tuple(
        target.model_copy(update={"host": configured_login(target, spec)}) if spec else target
        for target in there
    )


def other_recorded_members(names: set[str], exported: dict[str, Any]) -> tuple[DesiredMember, ...]:
    """The newest record of each member without one of these names, in the output of `pulumi stack export`."""
    resources = exported.get("deployment", {}).get("resources") or []
    found: dict[str, DesiredMember] = {}
    for resource in sorted(resources, key=lambda one: str(one.get("modified", ""))):
        then = export.newest_desired({"deployment": {"resources": [resource]}})
        found |= (
            {target.name: target for target in then.members if target.name not in names}
            if then
            else {}
        )
    return tuple(found.values())
