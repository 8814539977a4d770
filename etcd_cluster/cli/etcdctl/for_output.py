"""`run-etcdctl`: runs etcdctl for a stack's `etcdctl` output, if the release is an archive."""

import os
from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.workflows.etcdctl.binary import exec_etcdctl, find_etcdctl


@dataclass(frozen=True, kw_only=True)
class RunEtcdctlOptions(CommandOptions):
    """The options of `run-etcdctl`."""

    arguments: list[str]

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the stack argument, and the arguments for etcdctl."""
        parser.add_argument("stack", help="the stack whose release has etcdctl")
        parser.add_argument("arguments", nargs="*", help="the arguments of etcdctl")


def run_etcdctl(options: RunEtcdctlOptions, _stdin: str) -> Answer:
    """Replace this process with etcdctl, or raise OperationError with how to install it."""
    exec_etcdctl(find_etcdctl(options.stack), options.arguments, os.environ)


COMMAND = Subcommand(
    name="run-etcdctl",
    group=CommandGroup.PULUMI,
    summary=(
        "run the etcdctl on PATH, or else the one in the release; the stack output `etcdctl` "
        "contains the full command"
    ),
    example="production version",
    changes=Scope.AS_ETCDCTL,
    options=RunEtcdctlOptions,
    action=run_etcdctl,
    stack_option=None,
    split_arguments=lambda typed: (typed[:1], typed[2:] if typed[1:2] == ["--"] else typed[1:]),
)
