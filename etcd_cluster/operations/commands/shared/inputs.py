"""Reads the desired state of a command, from the stack or from standard input."""

from functools import partial

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.commands.shared.declaration import CommandOptions, Options
from etcd_cluster.operations.commands.shared.ending import note_cluster
from etcd_cluster.operations.errors import InvalidInputError
from etcd_cluster.operations.invocation import SUBJECT
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.previous_output import previous_output
from etcd_cluster.operations.stack.recorded import RolloutOutput
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.names import known_spelling
from etcd_cluster.operations.state.subject import cluster_to_name


def read_input(options: Options, stdin: str) -> tuple[Options, Desired]:
    """Return the options, with member names spelled as configured, and the desired state.

    Read it from the --stack stack, or else from `stdin`, and remember the cluster for the commands
    that later messages suggest. Raise OperationError if the desired state cannot be read, or lacks
    a member that the options name.
    """
    has_neighbours = False
    if options.stack:
        cluster = export.read_cluster(options.stack, options.cluster)
        desired = export.require_desired(options.stack, cluster)
        has_neighbours = cluster.has_neighbours
    else:
        desired = _parse_stdin(stdin)
        _check_cluster(desired, options.cluster)
    SUBJECT.set(cluster_to_name(desired, has_neighbours=has_neighbours))
    note_cluster(options, desired)
    return options.with_member_names(partial(_member_name, desired)), desired


def print_place(options: CommandOptions, desired: Desired) -> None:
    """Print the stack, cluster and hosts that the command acts on, if it was given a stack."""
    if options.stack:
        hosts = ", ".join(f"{member.name} ({member.address})" for member in desired.members)
        print_progress(f"stack {options.stack}, cluster {desired.cluster}: {hosts}")


def _parse_stdin(stdin: str) -> Desired:
    desired = export.parse_desired(stdin)
    previous = RolloutOutput.parse(previous_output())
    return copy_with(
        desired,
        known_cluster=previous.cluster_id or desired.known_cluster,
        delivered=previous.client_hosts,
    )


def _check_cluster(desired: Desired, typed: str) -> None:
    if typed and known_spelling(typed, [desired.cluster]) != desired.cluster:
        raise InvalidInputError(
            f"the desired state on standard input is that of {desired.cluster}, not of {typed}"
        )


def _member_name(desired: Desired, typed: str) -> str:
    names = sorted(desired.names)
    name = known_spelling(typed, names)
    if name not in names:
        raise InvalidInputError(
            f"{typed} is not a member of {desired.cluster}. "
            f"Use one of these names: {', '.join(names) or 'none'}"
        )
    return name
