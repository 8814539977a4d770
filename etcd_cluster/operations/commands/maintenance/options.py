"""The options of the commands that work on one member at a time, while the others serve clients."""

from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Self

from etcd_cluster.operations.commands.shared.declaration import CommandOptions, Spelling


@dataclass(frozen=True, kw_only=True)
class MaintenanceOptions(CommandOptions):
    """The options of a command that can print its steps in place of doing them."""

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Declares --dry-run."""
        parser.add_argument("--dry-run", action="store_true", help="only print the steps")


@dataclass(frozen=True, kw_only=True)
class ChosenMembersOptions(MaintenanceOptions):
    """The same for a command that can be limited to some members."""

    members: Sequence[str]  # none: all

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Declares --dry-run and the members."""
        super().add_arguments(parser)
        text = "names of members; if not set, all"
        parser.add_argument("members", nargs="*", metavar="MEMBER", help=text)

    def with_member_names(self, spelling: Spelling, /) -> Self:
        """The same options with each configured name once. People also type commas."""
        names: set[str] = set()
        for argument in self.members:
            names.update(map(spelling, argument.strip(",").split(",")))
        return replace(self, members=tuple(sorted(names)))
