"""The command-line options that select a source and the etcd keys in it."""

import re
from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.restore.options import SWITCHES
from etcd_cluster.common.command import CommandOptions
from etcd_cluster.workflows.keys.selection import KeySelection
from etcd_cluster.workflows.restore.request import LATEST

NAMESPACE_NAME = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")


@dataclass(frozen=True, kw_only=True)
class KeyOptions(KeySelection, CommandOptions):
    """The options of `keys`, which `restore-keys` shares."""

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the arguments that select a snapshot or revision, and the etcd keys in it."""
        parser.add_argument(
            "prefixes", nargs="*", metavar="PREFIX", help="the keys that start with this text"
        )
        parser.add_argument(
            "--from",
            dest="source",
            default=LATEST,
            metavar="SOURCE",
            help="'latest', the ID of a backup, a time in UTC such as '2026-12-23 10:30' for the "
            "last backup before it, a snapshot file on this machine, "
            "or a revision that etcd has not compacted, such as rev:4711 (default: latest)",
        )
        parser.add_argument(
            "--namespace",
            dest="namespaces",
            action="extend",
            type=lambda typed: typed.lower().replace(",", " ").split() or [""],
            default=[],
            metavar="NAME",
            help="this Kubernetes namespace, with its objects",
        )
        parser.add_argument(
            "--etcd-prefix",
            metavar="PREFIX",
            help="with --namespace: the --etcd-prefix of its API servers (default: from the keys)",
        )
        parser.add_argument(
            "--without",
            action="append",
            default=[],
            metavar="PREFIX",
            help="skip the keys that start with this text",
        )
        parser.add_argument("--no-checksum", action="store_true", help=SWITCHES["--no-checksum"])

    @property
    def conflict(self) -> str:
        """The error message if the options are invalid or conflict, otherwise empty."""
        for name in self.namespaces:
            if not NAMESPACE_NAME.fullmatch(name):
                return f"--namespace: {name!r} is not the name of a namespace"
        if self.etcd_prefix is not None and not self.namespaces:
            return "--etcd-prefix needs --namespace"
        if self.typed_time and self.time is None:
            return f"--from: {self.source!r} is not a valid time; write it like '2026-12-23 10:30'"
        if "" in self.without:
            return "--without is empty, so it would skip all keys"
        return "etcd's revisions start at 1" if self.revision == 0 else ""
