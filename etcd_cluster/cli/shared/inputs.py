"""Reads the desired state of a command, from the stack or from standard input."""

from dataclasses import replace
from functools import partial

from etcd_cluster.advice.actions import rebuild_action
from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.cli.shared.ending import note_cluster
from etcd_cluster.common.command import CommandOptions
from etcd_cluster.common.invocation import SUBJECT
from etcd_cluster.common.names import known_spelling
from etcd_cluster.config.namespace import Place
from etcd_cluster.local.progress import print_progress
from etcd_cluster.stack import export
from etcd_cluster.stack.deletions import has_named_cluster
from etcd_cluster.stack.previous_output import previous_output
from etcd_cluster.stack.pulumi_cli import set_deadline
from etcd_cluster.stack.stack_files import stack_subject
from etcd_cluster.state.desired import UNDECIDED, Desired
from etcd_cluster.state.recorded import RolloutOutput
from etcd_cluster.state.subject import cluster_to_name, is_in_program


def read_input[Options: CommandOptions](options: Options, stdin: str) -> tuple[Options, Desired]:
    """Return the options, with member names spelled as configured, and the desired state.

    Read it from the --stack stack, or else from `stdin`, and remember the cluster for the commands
    that later messages suggest. Raise OperationError if the desired state cannot be read, or lacks
    a member that the options name.
    """
    if options.stack:
        cluster = export.read_cluster(options.stack, options.cluster)
        desired = export.require_desired(options.stack, cluster)
        has_neighbours = cluster.has_neighbours
    else:
        desired = _parse_stdin(stdin)
        _check_cluster(desired, options.cluster)
        has_neighbours = has_named_cluster(desired.stack)
    name = cluster_to_name(desired, has_neighbours=has_neighbours)
    read_value = partial(_configured_value, desired)
    subject = stack_subject(options.stack or desired.stack)._replace(cluster_option=name)
    SUBJECT.set(subject._replace(is_in_program=is_in_program(desired), read_value=read_value))
    note_cluster(options, desired)
    return options.with_member_names(partial(_member_name, desired)), desired


def print_place(options: CommandOptions, desired: Desired) -> None:
    """Print the stack, cluster and hosts that the command acts on, if it was given a stack."""
    if options.stack:
        hosts = ", ".join(f"{member.name} ({member.address})" for member in desired.members)
        print_progress(f"stack {options.stack}, cluster {desired.cluster}: {hosts}")


def _configured_value(desired: Desired, key: Place) -> str:
    """Return the value of a configuration key, or "" if this command cannot read it."""
    for member in desired.members:
        # Only an input with file sets has `rebuild`, and only for existing hosts.
        has_rebuild = member.file_set != UNDECIDED and not member.data_volume
        if has_rebuild and key == rebuild_action(member.name).key:
            return str(member.rebuild)
    # Slow to import, and only advice needs them.
    from etcd_cluster.config.values import configured_text  # noqa: PLC0415
    from etcd_cluster.stack.current_config import read_spec  # noqa: PLC0415

    spec = None if is_in_program(desired) else read_spec(SUBJECT.get().stack, desired.cluster)
    return configured_text(spec, key) if spec else ""


def _parse_stdin(stdin: str) -> Desired:
    desired = export.parse_desired(stdin)
    previous = RolloutOutput.parse(previous_output())
    previous = replace(previous, cluster_id=previous.cluster_id or desired.known_cluster)
    set_deadline(desired.limits.step)
    return export.with_records(desired, previous, cluster=None, last_run=desired.last_run)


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
