"""Reads and writes etcd keys in the cluster or in a sandbox, through the script keys.sh.

Each request is a transaction on etcdctl's standard input. So values never appear in command
arguments, and keys and values can contain any bytes.
"""

import json
from binascii import a2b_base64
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain
from typing import Any, Literal, Self

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.errors import RETRYABLE, DeniedError, OperationError, ScriptError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.ssh.interface import Hosts, Session
from etcd_cluster.state.accounts import UNLOCK, is_denial
from etcd_cluster.state.keys import KeyRange, KeyValue, KeyWrite

ANSWER = 90.0  # seconds for one request
# etcd keeps a whole answer in memory. So a page begins small, and grows while its values are small.
FIRST_PAGE = 16
LARGEST_PAGE = 512
PAGE_BYTES = 4 << 20
RANGES_AT_ONCE = 128
READ_ATTEMPTS = 5  # for example, during an election
ERROR = "error: "
TOO_LARGE = ("too many operations", "request is too large", "larger than max")
GONE = ("has been compacted", "is a future revision")
_PLAIN = set(range(ord(" "), ord("~") + 1)) - set(b"\"'\\()")
# With an entry for every byte, `translate` raises no exception for each plain character.
_ESCAPES = [chr(byte) if byte in _PLAIN else f"\\x{byte:02x}" for byte in range(256)]


class TooLargeError(OperationError):
    """The transaction exceeds etcd's size limits."""


class TransientError(OperationError):
    """etcd reported a temporary error, such as a leader election."""


class NoRevisionError(OperationError):
    """The requested revision has been compacted or does not exist yet."""


@dataclass(frozen=True, kw_only=True)
class KeyStore:
    """Access to the etcd keys of the cluster or the sandbox, at the latest or a fixed revision."""

    name: str  # of the member on whose host the script runs
    session: Session
    hosts: Hosts
    place: Literal["live", "sandbox"] = "live"
    revision: int = 0

    async def at_current_revision(self) -> Self:
        """Return a store pinned to the current revision, which later writes do not affect."""
        answer = await self._read([self._get(KeyRange.only(b"\0"))])
        return replace(self, revision=int(answer["header"]["revision"]))

    async def first_keys(self, keys: KeyRange, limit: int = 1) -> list[bytes]:
        """Return the first `limit` keys of the range, without their values."""
        answer = await self._read([self._get(keys, f"--limit={limit}", "--keys-only")])
        return [entry.key for entry in _entries(answer)]

    async def read_range(self, keys: KeyRange) -> AsyncIterator[KeyValue]:
        """Yield the entries of the range in key order, holding only one page in memory."""
        limit = FIRST_PAGE
        while True:
            page = _entries(await self._read([self._get(keys, f"--limit={limit}")]))
            for entry in page:
                yield entry
            if len(page) < limit:
                return
            keys = KeyRange(page[-1].key + b"\0", keys.end)
            fitting = limit * PAGE_BYTES // sum(len(one.key) + len(one.value) for one in page)
            limit = max(1, min(fitting, 4 * limit, LARGEST_PAGE))

    async def read_keys(self, keys: Sequence[bytes]) -> dict[bytes, KeyValue]:
        """Return the entries for these keys, omitting keys that do not exist."""
        return await self.read_ranges([KeyRange.only(key) for key in keys])

    async def read_ranges(
        self, ranges: Sequence[KeyRange], limit: int = 0
    ) -> dict[bytes, KeyValue]:
        """Return all entries in these ranges, or only the first `limit` of each range."""
        entries: dict[bytes, KeyValue] = {}
        for first in range(0, len(ranges), RANGES_AT_ONCE):
            entries |= await self._read_together(ranges[first : first + RANGES_AT_ONCE], limit)
        return entries

    async def _read_together(self, ranges: Sequence[KeyRange], limit: int) -> dict[bytes, KeyValue]:
        try:
            answer = await self._read([self._get(keys, f"--limit={limit}") for keys in ranges])
        except TooLargeError:
            if len(ranges) == 1:
                raise
            middle = len(ranges) // 2
            first_half = await self._read_together(ranges[:middle], limit)
            return first_half | await self._read_together(ranges[middle:], limit)
        return {entry.key: entry for entry in _entries(answer)}

    async def commit(self, writes: Sequence[KeyWrite]) -> int | None:
        """Apply the writes atomically, unless a key has changed since it was read.

        Return the new revision, or None if a key has changed and nothing was written. After an
        error other than TooLargeError, etcd may still have applied the writes.
        """
        answer = await self._ask(list(map(_condition, writes)), list(map(_operation, writes)))
        return int(answer["header"]["revision"]) if answer.get("succeeded") else None

    def _get(self, keys: KeyRange, *options: str) -> str:
        arguments = ["get", f"--rev={self.revision}", *options, "--", *map(_quoted, keys)]
        return " ".join(arguments)

    async def _read(self, operations: Sequence[str]) -> Any:  # noqa: ANN401  JSON
        for _ in range(READ_ATTEMPTS - 1):
            try:
                return await self._ask((), operations)
            except (TransientError, ScriptError) as error:
                if isinstance(error, ScriptError) and not error.retryable:
                    raise
            await self.hosts.sleep(1)
        return await self._ask((), operations)

    async def _ask(self, conditions: Sequence[str], operations: Sequence[str]) -> Any:  # noqa: ANN401
        lines = [*conditions, "", *operations, "", ""]
        transaction = "\t".join(lines)
        answer = await self.session.ask(f"{self.place}\n{transaction}", ANSWER)
        if answer.startswith(ERROR):
            raise self._error(answer.removeprefix(ERROR).strip())
        return json.loads(answer)

    def _error(self, reason: str) -> OperationError:
        problem = f"{self.name}: etcd reports: {reason}."
        if any(text in reason for text in TOO_LARGE):
            return TooLargeError(problem)
        if any(text in reason for text in GONE):
            return NoRevisionError(problem)
        if is_denial(reason):
            return DeniedError(problem, *UNLOCK)
        if any(text in reason for text in RETRYABLE):
            return TransientError(problem, fix_option(AGAIN))
        return OperationError(problem, fix_option(AGAIN))


def _quoted(data: bytes) -> str:
    return f'"{data.decode("latin-1").translate(_ESCAPES)}"'


def _condition(write: KeyWrite) -> str:
    """Return the condition that the key is unchanged. A missing key has revision 0."""
    revision = write.previous.mod_revision if write.previous else 0
    return f'mod({_quoted(write.key)}) = "{revision}"'


def _operation(write: KeyWrite) -> str:
    if write.value is None:
        return f"del -- {_quoted(write.key)}"
    return f"put -- {_quoted(write.key)} {_quoted(write.value)}"


def _entries(answer: object) -> list[KeyValue]:
    """Return the entries in a transaction's answer, whose nesting depends on etcdctl's version."""
    if isinstance(answer, dict) and "key" in answer:
        return [
            KeyValue(
                key=a2b_base64(answer["key"]),
                value=a2b_base64(answer.get("value") or ""),
                create_revision=int(answer.get("create_revision", 0)),
                mod_revision=int(answer.get("mod_revision", 0)),
                lease=int(answer.get("lease", 0)),
            )
        ]
    parts = list(answer.values()) if isinstance(answer, dict) else answer
    return list(chain.from_iterable(map(_entries, parts))) if isinstance(parts, list) else []
