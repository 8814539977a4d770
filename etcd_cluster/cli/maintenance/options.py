"""The options of the commands that work on one member at a time, while the others serve clients."""

from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Self

from etcd_cluster.common.command import CommandOptions, Spelling


@dataclass(frozen=True, kw_only=True)
class MaintenanceOptions(CommandOptions):
    """The options of a command that can print its steps instead of applying them."""

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the --dry-run option."""
        parser.add_argument("--dry-run", action="store_true", help="only print the steps")


@dataclass(frozen=True, kw_only=True)
class ChosenMembersOptions(MaintenanceOptions):
    """The options of a maintenance command that can be limited to some members."""

    members: Sequence[str]  # empty means all members

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the --dry-run option and the member arguments."""
        super().add_arguments(parser)
        text = "names of members; if not set, all"
        parser.add_argument("members", nargs="*", metavar="MEMBER", help=text)

    def with_member_names(self, spelling: Spelling, /) -> Self:
        """Return a copy with `members` split at commas, deduplicated and spelled as configured."""
        names: set[str] = set()
        for argument in self.members:
            names.update(map(spelling, argument.strip(",").split(",")))
        return replace(self, members=tuple(sorted(names)))


@dataclass(frozen=True, kw_only=True)
class RestartOptions(ChosenMembersOptions):
    """The options of `restart` and `reboot`."""

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the member arguments, --dry-run and --yes."""
        super().add_arguments(parser)
        text = "accept that a cluster of one or two members has no quorum while one restarts"
        parser.add_argument("--yes", action="store_true", help=text)
