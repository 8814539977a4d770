"""Writes etcd keys while clients keep running. No client write is overwritten without a record."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import NamedTuple

from etcd_cluster.advice.actions import AGAIN, UP, RaiseKey
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.ssh.key_store import KeyStore, NoRevisionError, TooLargeError
from etcd_cluster.state.keys import KeyValue, KeyWrite, printable_key
from etcd_cluster.state.space import roomy_size_text
from etcd_cluster.workflows.keys.undo_file import UndoFile, value_digest

ATTEMPTS = 5  # for a key that clients keep changing

# Returns the write for a key, given its live value, or None to leave the key unchanged.
Decide = Callable[[bytes, KeyValue | None], KeyWrite | None]


class DoneWrite(NamedTuple):
    """A write that etcd has acknowledged."""

    revision: int
    digest: str | None  # of the value. None: the key was deleted


@dataclass(kw_only=True)
class KeyWriter:
    """A writer whose transactions commit only if their keys are unchanged since they were read."""

    live: KeyStore
    undo: UndoFile | None = None
    written: dict[bytes, DoneWrite] = field(default_factory=dict)
    busy: set[bytes] = field(default_factory=set)  # keys that changed before every attempt

    async def write(
        self, groups: Sequence[Sequence[bytes]], decide: Decide, *, are_missing: bool = False
    ) -> None:
        """Write to etcd what `decide(key, live entry)` returns for each key, skipping None.

        All keys are tried in one transaction. If it fails twice, split it: between `groups` first,
        then within a group. A key that still conflicts after ATTEMPTS tries is not written, and is
        added to `busy`. With `are_missing`, the first try assumes that no key exists. Raise
        OperationError if a single value is too large for etcd.
        """
        keys = list(chain.from_iterable(groups))
        for attempt in range(ATTEMPTS):
            current = {} if are_missing and not attempt else await self.live.read_keys(keys)
            writes = list(filter(None, (decide(key, current.get(key)) for key in keys)))
            if not writes or await self._commit(writes):
                return
            # One busy or large key must not stop the others.
            if len(writes) > 1 and attempt:
                parts = groups if len(groups) > 1 else [[write.key] for write in writes]
                await self.write(parts[: len(parts) // 2], decide)
                await self.write(parts[len(parts) // 2 :], decide)
                return
        self.busy.update(write.key for write in writes)

    async def _commit(self, writes: Sequence[KeyWrite]) -> bool:
        if self.undo:
            self.undo.add(writes)
        try:
            revision = await self.live.commit(writes)
        except TooLargeError:
            if len(writes) == 1:
                self._withdraw(writes)
                size = roomy_size_text(len(writes[0].key + (writes[0].value or b"")))
                raise OperationError(
                    f"the value of {printable_key(writes[0].key)} is larger than etcd accepts.",
                    fix_option(
                        RaiseKey(key=("settings", "max_request_bytes"), value=size), UP, AGAIN
                    ),
                ) from None
            revision = None
        if revision is None:
            self._withdraw(writes)
            return False
        for write in writes:
            digest = None if write.value is None else value_digest(write.value)
            self.written[write.key] = DoneWrite(revision, digest)
        return True

    def _withdraw(self, writes: Sequence[KeyWrite]) -> None:
        if self.undo:
            self.undo.withdraw(writes)

    async def read_back(self, keys: Iterable[bytes], current: Mapping[bytes, KeyValue]) -> None:
        """Raise OperationError unless etcd stored the values that this writer wrote to `keys`.

        If the live entry in `current` differs, check the key at the revision of its write instead.
        """
        differing = defaultdict(list)
        for key in keys:
            if key in self.written and not self._is_as_written(key, current):
                differing[self.written[key].revision].append(key)
        for revision, own_keys in differing.items():
            try:
                stored = await replace(self.live, revision=revision).read_keys(own_keys)
            except NoRevisionError:  # compacted: only keys unchanged since then can be checked
                stored = {key: one for key, one in current.items() if one.mod_revision == revision}
                self._check_values(stored.keys() & own_keys, stored)
            else:
                self._check_values(own_keys, stored)

    def _check_values(self, keys: Iterable[bytes], stored: Mapping[bytes, KeyValue]) -> None:
        for key in keys:
            if not self._is_as_written(key, stored):
                name = printable_key(key)
                raise OperationError(f"etcd does not return the value that was written to {name}.")

    def _is_as_written(self, key: bytes, stored: Mapping[bytes, KeyValue]) -> bool:
        digest = value_digest(stored[key].value) if key in stored else None
        return digest == self.written[key].digest
