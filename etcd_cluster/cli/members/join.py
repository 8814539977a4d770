"""`join`: adds a member to a running cluster.

`pulumi up` runs it for every member. Usually the result is already known, and slow imports are
skipped.
"""

import json
from argparse import SUPPRESS, ArgumentParser
from contextlib import suppress
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    MemberOptions,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.common.command import Answer
from etcd_cluster.local.progress import print_progress
from etcd_cluster.stack.no_cluster import has_no_cluster_note
from etcd_cluster.stack.previous_output import join_output, previous_text


@dataclass(frozen=True, kw_only=True)
class JoinOptions(MemberOptions):
    """The options of `join`."""

    machine: str
    now: bool

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the member argument, and the options that only `pulumi up` uses."""
        super().add_arguments(parser)
        parser.add_argument("--machine", default="", help="identity of the member's machine")
        parser.add_argument("--now", action="store_true", help=SUPPRESS)


def join_if_needed(options: JoinOptions, stdin: str) -> Answer:
    """Add the member to the cluster. Connect to the hosts only if a join may be needed."""
    has_joined = options.machine and previous_text("machine") == options.machine
    if has_joined or _is_left_to_rollout(options, stdin):
        return Answer(join_output(options.machine))
    if has_no_cluster_note(stdin):
        print_progress(f"no host has a member yet, so {options.member} has no cluster to join")
    else:
        from etcd_cluster.cli.members import join_on_hosts  # noqa: PLC0415

        join_on_hosts.ACTION(options, stdin)
    return Answer(join_output(options.machine))


def _is_left_to_rollout(options: JoinOptions, stdin: str) -> bool:
    """Return whether adding the member to etcd can wait until the rollout later in `pulumi up`.

    It can wait only if all members use hosts that existed before this run. Machines that Pulumi
    creates are handled one at a time, and each waits until the previous member has joined.
    """
    if options.now or not options.machine:
        return False
    with suppress(ValueError, KeyError, TypeError):
        desired = json.loads(stdin)
        names = {member["name"] for member in desired["members"]}
        return names.issubset(desired["preflight"]["existing"])
    return False


COMMAND = Subcommand(
    name="join",
    group=CommandGroup.PULUMI,
    summary="add a member to the running cluster, and wait until it is a voter",
    example="m4 --stack production",
    changes=Scope.CLUSTER,
    allowed_during=Unfinished.ADOPTION,  # it leaves the takeover to the rollout
    options=JoinOptions,
    action=join_if_needed,
    detaches=True,
)
