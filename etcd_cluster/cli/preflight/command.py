"""`preflight`: checks hosts before anything is installed.

`pulumi up` runs it for all members in parallel. One of these processes checks all hosts, and the
others reuse its result without any slow imports.
"""

from argparse import SUPPRESS, ArgumentParser
from dataclasses import dataclass, replace
from functools import partial
from typing import Self

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions, Spelling
from etcd_cluster.local.progress import print_progress
from etcd_cluster.stack.cache import SharedResult, shared_result


@dataclass(frozen=True, kw_only=True)
class PreflightOptions(CommandOptions):
    """The options of `preflight`."""

    member: str | None
    again: bool

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the member argument, and the hidden --again that only `pulumi up` uses."""
        member = "the member whose host is checked (default: all members)"
        parser.add_argument("member", nargs="?", help=member)
        parser.add_argument("--again", action="store_true", help=SUPPRESS)

    def with_member_names(self, spelling: Spelling, /) -> Self:
        """Return a copy with the member name spelled as in the configuration."""
        return self if self.member is None else replace(self, member=spelling(self.member))


def show_findings(options: PreflightOptions, stdin: str) -> Answer:
    """Check the hosts and return the findings as JSON. Raise RefusalError if one is fatal."""
    if options.member is not None and not options.stack:
        question = "preflight again" if options.again else "preflight"
        find_results = partial(_find_shared_results, options, stdin)
        result = shared_result(question, stdin, options.member, find_results)
        if result is not None:
            if result.progress:
                print_progress(result.progress)
            return Answer(result.text)
    return _check_hosts(options, stdin)


def _find_shared_results(options: PreflightOptions, stdin: str) -> dict[str, SharedResult]:
    from etcd_cluster.cli.preflight import checks  # noqa: PLC0415
    from etcd_cluster.cli.shared.inputs import read_input  # noqa: PLC0415

    options, desired = read_input(options, stdin)
    return checks.check_without_waiting(desired, options.member or "", again=options.again)


def _check_hosts(options: PreflightOptions, stdin: str) -> Answer:
    from etcd_cluster.cli.preflight import checks  # noqa: PLC0415
    from etcd_cluster.cli.shared.inputs import read_input  # noqa: PLC0415

    options, desired = read_input(options, stdin)
    return Answer(checks.check_after_boot(desired, options.member, again=options.again))


COMMAND = Subcommand(
    name="preflight",
    group=CommandGroup.LOOK,
    summary=(
        "check the hosts of a stack that has a cluster, as 'pulumi up' does; prints the findings "
        "as JSON, or a list if there are errors"
    ),
    example="--stack production",
    changes=Scope.NOTHING,
    options=PreflightOptions,
    action=show_findings,
)
