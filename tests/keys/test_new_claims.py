"""`restore-keys --overwrite` keeps a claim that a client creates after the comparison."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

import pytest

from etcd_cluster.keys.differences import KeyComparison
from etcd_cluster.keys.kubernetes import REGISTRY, parse_object_key
from etcd_cluster.keys.order import plan_transactions
from etcd_cluster.state.keys import KeyRange, KeyValue, KeyWrite
from etcd_cluster.workflows.keys.transfer import find_losses, write_keys
from etcd_cluster.workflows.keys.writer import KeyWriter
from tests.helpers.kubernetes_objects import built_in, field

CLAIM = b"/registry/persistentvolumeclaims/shop/data"
SECRET = b"/registry/secrets/shop/db"
OLD = built_in("old")
EDITED = built_in("old", rest=field(2, "edited"))
NEW = built_in("new")


@dataclass
class Store:
    """Stands for a KeyStore, and for the clock of its hosts."""

    values: dict[bytes, bytes]

    @property
    def hosts(self) -> Store:
        return self

    def clock(self) -> float:
        return 0

    async def read_keys(self, keys: Sequence[bytes]) -> dict[bytes, KeyValue]:
        return {key: KeyValue(key=key, value=self.values[key]) for key in keys if key in self.values}

    async def read_ranges(self, ranges: Sequence[KeyRange]) -> dict[bytes, KeyValue]:
        return await self.read_keys([key for key in self.values if any(start <= key < end for start, end in ranges)])

    async def commit(self, writes: Sequence[KeyWrite]) -> int:
        self.values.update({write.key: write.value for write in writes})
        return 1


@pytest.mark.parametrize(
    ("key", "compared", "later", "result", "losses"),
    [
        pytest.param(CLAIM, None, NEW, NEW, {CLAIM: "created"}, id="created"),
        pytest.param(CLAIM, EDITED, NEW, NEW, {CLAIM: "created"}, id="replaced"),
        pytest.param(CLAIM, EDITED, EDITED, OLD, {}, id="only edited"),
        pytest.param(SECRET, None, NEW, OLD, {}, id="another kind"),
    ],
)
def test_a_claim_that_gets_another_uid_after_the_comparison_is_not_overwritten(
    key: bytes, compared: bytes | None, later: bytes, result: bytes, losses: dict[bytes, str]
) -> None:
    comparison = KeyComparison()
    before = KeyValue(key=key, value=compared) if compared else None
    comparison.add(KeyValue(key=key, value=OLD), before, parse_object_key(key, [REGISTRY]))
    transactions = plan_transactions(comparison.to_write(overwrites=True))
    source, live = Store({key: OLD}), Store({key: later})
    writer = KeyWriter(live=live)
    asyncio.run(write_keys(transactions, source, writer, overwrites=True))
    assert live.values == {key: result}
    assert asyncio.run(find_losses(transactions, source, writer)) == losses
