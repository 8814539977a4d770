"""The options of `status`."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.common.command import CommandOptions


@dataclass(frozen=True, kw_only=True)
class StatusOptions(CommandOptions):
    """The options of `status`."""

    wide: bool
    strict: bool
    watch: bool
    html: str | None

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add --strict, --wide, and the mutually exclusive --watch and --html."""
        wide = "also show the unit, the term, the lag and the file set, without wrapping lines"
        parser.add_argument("--wide", action="store_true", help=wide)
        strict = "exit with code 4 on any warning too, for cron and CI"
        parser.add_argument("--strict", action="store_true", help=strict)
        views = parser.add_mutually_exclusive_group()
        watch = "keep the table up to date until Ctrl-C"
        views.add_argument("--watch", action="store_true", help=watch)
        html = "also write the status into this file, as a page for a browser"
        views.add_argument("--html", metavar="FILE", help=html)

    @property
    def conflict(self) -> str:
        """The error message if the options conflict, otherwise empty."""
        is_conflict = self.watch and self.strict
        return "--watch has no exit code for a warning: omit --strict" if is_conflict else ""

    @property
    def reads_stack_once(self) -> bool:
        """True except with --watch, which keeps rereading the stack."""
        return not self.watch
