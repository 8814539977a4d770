"""Writes keys while clients go on. No write of a client is lost without a record."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from etcd_cluster.operations.commands.keys.undo_file import UndoFile
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.ssh.key_store import KeyStore, TooLargeError
from etcd_cluster.operations.state.fixes import AGAIN, UP, RaiseKey, way
from etcd_cluster.operations.state.keys import KeyValue, KeyWrite, printable_key

ATTEMPTS = 5  # for a key that clients change all the time

# The write for a key that has this live value; None: the key stays.
Decide = Callable[[bytes, KeyValue | None], KeyWrite | None]


@dataclass(kw_only=True)
class KeyWriter:
    """Each transaction is done only if all its keys are still as they were read."""

    live: KeyStore
    undo: UndoFile | None = None
    written: int = 0

    async def write(
        self, keys: Sequence[bytes], decide: Decide, *, are_missing: bool = False
    ) -> None:
        """Writes what `decide` returns, in the order of the keys, and reads it back."""
        for attempt in range(ATTEMPTS):
            current = {} if are_missing and not attempt else await self.live.read_keys(keys)
            writes = list(filter(None, (decide(key, current.get(key)) for key in keys)))
            if not writes or await self._commit(writes):
                return
            # One busy or large key must not stop the others.
            if len(writes) > 1 and attempt:
                keys = [write.key for write in writes]
                await self.write(keys[: len(keys) // 2], decide)
                await self.write(keys[len(keys) // 2 :], decide)
                return

    async def _commit(self, writes: Sequence[KeyWrite]) -> bool:
        if self.undo:
            self.undo.add(writes)
        try:
            revision = await self.live.commit(writes)
        except TooLargeError:
            if len(writes) == 1:
                raise OperationError(
                    f"the value of {printable_key(writes[0].key)} is larger than etcd accepts.",
                    way(RaiseKey(key="settings.max_request_bytes"), UP, AGAIN),
                ) from None
            revision = None
        if revision is None:
            if self.undo:
                self.undo.withdraw(writes)
            return False
        self.written += len(writes)
        await self._read_back(writes, revision)
        return True

    async def _read_back(self, writes: Sequence[KeyWrite], revision: int) -> None:
        at_write = replace(self.live, revision=revision)
        stored = await at_write.read_keys([write.key for write in writes])
        for write in writes:
            value = stored[write.key].value if write.key in stored else None
            if value != write.value:
                key = printable_key(write.key)
                raise OperationError(f"etcd does not return the value that was written to {key}.")
