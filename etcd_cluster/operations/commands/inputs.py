"""Reads the desired state of a command, from the stack or from standard input."""

from dataclasses import replace

from etcd_cluster.operations.commands.arguments import Arguments
from etcd_cluster.operations.errors import InvalidInputError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.previous_output import remembered
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.names import spelled


def read_input(asked: Arguments, wanted: str) -> tuple[Arguments, Desired]:
    """The arguments with the configured spelling of names, and the desired state; OperationError if one is wrong."""
    if asked.stack:
        desired = export.read(asked.stack)
    else:
        known = {"known_cluster": remembered("cluster_id"), "last_machine": remembered("host_identity")}
        desired = export.understood(wanted).model_copy(update=known)
    member = None if asked.member is None else _member(asked.member, desired)
    return replace(asked, member=member, members=tuple(sorted({_member(n, desired) for n in asked.members}))), desired


def _member(typed: str, desired: Desired) -> str:
    names = sorted(target.name for target in desired.members)
    if (name := spelled(typed, names)) not in names:
        raise InvalidInputError(
            f"{typed} is not a member of {desired.cluster}. Use one of these names: {', '.join(names) or 'none'}"
        )
    return name
