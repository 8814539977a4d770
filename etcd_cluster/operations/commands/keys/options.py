"""The options that choose a source and its keys."""

import os
import re
from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import dataclass

from etcd_cluster.operations.commands.restore.options import LATEST, SWITCHES
from etcd_cluster.operations.commands.shared.declaration import CommandOptions
from etcd_cluster.operations.state.backups.reports import SHORT_ID_LENGTH

REVISION = re.compile(r"(rev(?:ision)?[ :=]*)?([0-9]{1,19})")
NAMESPACE_NAME = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")


@dataclass(frozen=True, kw_only=True)
class KeyOptions(CommandOptions):
    """The options of `keys`, which `restore-keys` has too."""

    source: str
    prefixes: Sequence[str]
    namespaces: Sequence[str]
    without: Sequence[str]
    no_checksum: bool

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Declares the source and the choice of keys."""
        parser.add_argument(
            "prefixes", nargs="*", metavar="PREFIX", help="the keys that begin with this text"
        )
        parser.add_argument(
            "--from",
            dest="source",
            default=LATEST,
            metavar="SOURCE",
            help="'latest', the ID of a backup, a snapshot file on this machine, "
            "or a revision that etcd has not compacted, such as rev:4711 (default: latest)",
        )
        parser.add_argument(
            "--namespace",
            dest="namespaces",
            action="extend",
            type=lambda typed: typed.lower().replace(",", " ").split() or [""],
            default=[],
            metavar="NAME",
            help="this namespace of Kubernetes, with its objects",
        )
        parser.add_argument(
            "--without",
            action="append",
            default=[],
            metavar="PREFIX",
            help="leave out the keys that begin with this text",
        )
        parser.add_argument("--no-checksum", action="store_true", help=SWITCHES["--no-checksum"])

    @property
    def conflict(self) -> str:
        """Why these options do not go together; empty if they do."""
        for name in self.namespaces:
            if not NAMESPACE_NAME.fullmatch(name):
                return f"--namespace: {name!r} is not the name of a namespace"
        if "" in self.without:
            return "--without is empty, so it would leave out all keys"
        return "etcd's revisions begin with 1" if self.revision == 0 else ""

    @property
    def revision(self) -> int | None:
        """None if the source is a snapshot. Eight digits alone are the ID of a backup."""
        typed = REVISION.fullmatch(self.source.strip().lower())
        if typed is None or (not typed[1] and len(typed[2]) == SHORT_ID_LENGTH):
            return None
        return int(typed[2])

    @property
    def is_whole(self) -> bool:
        """Whether no keys are chosen, so that all are compared."""
        return not (self.prefixes or self.namespaces)

    @property
    def left_out(self) -> tuple[bytes, ...]:
        """The prefixes of --without."""
        return tuple(map(os.fsencode, self.without))
