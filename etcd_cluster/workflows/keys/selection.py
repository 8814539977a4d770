"""The source and the etcd keys that the user has selected."""

import os
import posixpath
import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from etcd_cluster.state.backups.reports import SHORT_ID_LENGTH

REVISION = re.compile(r"(rev(?:ision)?[ :=]*)?([0-9]{1,19})")
TIME = re.compile(r"([0-9]{4}-[0-9]{2}-[0-9]{2}(?:[ T][0-9:.+-]+Z?)?)(?: ?UTC)?")


@dataclass(frozen=True, kw_only=True)
class KeySelection:
    """A source and the etcd keys in it. The options of `keys` describe the fields."""

    source: str
    prefixes: Sequence[str]
    namespaces: Sequence[str]
    etcd_prefix: str | None
    without: Sequence[str]
    no_checksum: bool

    @property
    def revision(self) -> int | None:
        """The etcd revision in --from, or None if it names none. Eight digits are a backup ID."""
        typed = REVISION.fullmatch(self.source.strip().lower())
        if typed is None or (not typed[1] and len(typed[2]) == SHORT_ID_LENGTH):
            return None
        return int(typed[2])

    @property
    def typed_time(self) -> str:
        """The text of --from if it has the form of a time, otherwise empty."""
        typed = TIME.fullmatch(self.source.strip().upper())
        return typed[1] if typed and not Path(self.source).is_file() else ""

    @property
    def time(self) -> datetime | None:
        """The time in --from, in UTC, or None if --from is not a time."""
        try:
            time = datetime.fromisoformat(self.typed_time)
            return time.replace(tzinfo=time.tzinfo or UTC).astimezone(UTC)
        except ValueError, OverflowError:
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
        arguments = list(self.prefixes)
        for name in self.namespaces:
            arguments += ["--namespace", name]
        if self.etcd_prefix is not None:
            arguments += ["--etcd-prefix", self.etcd_prefix]
        for prefix in self.without:
            arguments += ["--without", prefix]
        return tuple(arguments)

    @property
    def is_whole(self) -> bool:
        """Whether all etcd keys are selected, because no prefix or namespace was given."""
        return not (self.prefixes or self.namespaces)

    @property
    def left_out(self) -> tuple[bytes, ...]:
        """The etcd key prefixes that --without excludes."""
        return tuple(map(os.fsencode, self.without))
