"""Reads the desired state of a command, from the stack or from standard input."""

from dataclasses import replace

from etcd_cluster.operations.commands.shared.arguments import Arguments
from etcd_cluster.operations.errors import InvalidInputError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.previous_output import previous_text
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.names import known_spelling


def read_input(asked: Arguments, wanted: str) -> tuple[Arguments, Desired]:
    """The arguments with the configured spelling of names, and the desired state; OperationError if one is wrong."""
    if asked.stack:
        desired = export.read_desired(asked.stack)
    else:
        known = {
            "known_cluster": previous_text("cluster_id"),
            "last_machine": previous_text("host_identity"),
        }
        desired = export.parse_desired(wanted).model_copy(update=known)
    member = None if asked.member is None else _member(asked.member, desired)
    return replace(
        asked, member=member, members=tuple(sorted({_member(n, desired) for n in asked.members}))
    ), desired


def _member(typed: str, desired: Desired) -> str:
    names = sorted(target.name for target in desired.members)
    if (name := known_spelling(typed, names)) not in names:
        raise InvalidInputError(
            f"{typed} is not a member of {desired.cluster}. Use one of these names: {', '.join(names) or 'none'}"
        )
    return name
