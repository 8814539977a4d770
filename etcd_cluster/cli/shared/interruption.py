"""The option that allows interrupting clients while a host is unreachable."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.common.command import CommandOptions
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.unreachable import ALLOW_INTERRUPTION
from etcd_cluster.state.desired import Desired


@dataclass(frozen=True, kw_only=True)
class InterruptionOptions(CommandOptions):
    """The options of a command whose work can be too urgent to wait for a host."""

    allow_interruption: bool = False

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the --allow-interruption option."""
        super().add_arguments(parser)
        text = "do urgent work while a host is unreachable, although all clients may have to wait"
        parser.add_argument(ALLOW_INTERRUPTION, action="store_true", help=text)

    def with_consent(self, desired: Desired) -> Desired:
        """Return `desired` with `may_interrupt` set from --allow-interruption."""
        return copy_with(desired, may_interrupt=self.allow_interruption)
