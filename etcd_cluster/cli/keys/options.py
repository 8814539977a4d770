"""The command-line options that select a source and the etcd keys in it."""

import os
import posixpath
import re
from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from etcd_cluster.cli.restore.options import LATEST, SWITCHES
from etcd_cluster.common.command import CommandOptions
from etcd_cluster.state.backups.reports import SHORT_ID_LENGTH

REVISION = re.compile(r"(rev(?:ision)?[ :=]*)?([0-9]{1,19})")
TIME = re.compile(r"([0-9]{4}-[0-9]{2}-[0-9]{2}(?:[ T][0-9:.+-]+Z?)?)(?: ?UTC)?")
NAMESPACE_NAME = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")


@dataclass(frozen=True, kw_only=True)
class KeyOptions(CommandOptions):
    """The options of `keys`, which `restore-keys` shares."""

    source: str
    prefixes: Sequence[str]
    namespaces: Sequence[str]
    etcd_prefix: str | None
    without: Sequence[str]
    no_checksum: bool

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
        if self._typed_time and self.time is None:
            return f"--from: {self.source!r} is not a valid time; write it like '2026-12-23 10:30'"
        if "" in self.without:
            return "--without is empty, so it would skip all keys"
        return "etcd's revisions start at 1" if self.revision == 0 else ""

    @property
    def revision(self) -> int | None:
        """The etcd revision in --from, or None if it names none. Eight digits are a backup ID."""
        typed = REVISION.fullmatch(self.source.strip().lower())
        if typed is None or (not typed[1] and len(typed[2]) == SHORT_ID_LENGTH):
            return None
        return int(typed[2])

    @property
    def _typed_time(self) -> str:
        typed = TIME.fullmatch(self.source.strip().upper())
        return typed[1] if typed and not Path(self.source).is_file() else ""

    @property
    def time(self) -> datetime | None:
        """The time in --from, in UTC, or None if --from is not a time."""
        try:
            time = datetime.fromisoformat(self._typed_time)
            return time.replace(tzinfo=time.tzinfo or UTC).astimezone(UTC)
        except (ValueError, OverflowError):
            return None

    @property
    def root(self) -> bytes | None:
        """The value of --etcd-prefix in the form b"/registry/", or None if it is not given."""
        if self.etcd_prefix is None:
            return None
        return os.fsencode(posixpath.join("/", self.etcd_prefix.strip("/"), ""))

    @property
    def choice(self) -> tuple[str, ...]:
        """The arguments that repeat this selection of etcd keys in another command."""
        words = list(self.prefixes)
        for name in self.namespaces:
            words += ["--namespace", name]
        if self.etcd_prefix is not None:
            words += ["--etcd-prefix", self.etcd_prefix]
        for prefix in self.without:
            words += ["--without", prefix]
        return tuple(words)

    @property
    def is_whole(self) -> bool:
        """Whether all etcd keys are selected, because no prefix or namespace was given."""
        return not (self.prefixes or self.namespaces)

    @property
    def left_out(self) -> tuple[bytes, ...]:
        """The etcd key prefixes that --without excludes."""
        return tuple(map(os.fsencode, self.without))
