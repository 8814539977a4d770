"""The warning about a cluster that nothing compacts."""

from typing import Any

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.config.rules.compaction import NOTHING_COMPACTS, compaction_warnings
from tests.config.fixtures import FakeFiles, base

PATRONI = {"patroni": {"gateway": True}}


@pytest.mark.parametrize(
    ("keys", "warns"),
    [
        ({}, False),
        ({"clients": {"calico": {}}}, False),
        ({"clients": {"app": {}}, "certificates": {"clients": []}}, True),
        ({"clients": PATRONI}, True),
        ({"clients": PATRONI | {"apiserver": {}}}, False),
        ({"clients": PATRONI | {"cp": {"kind": "kubeadm"}}}, False),
        ({"clients": PATRONI, "settings": {"auto_compaction": {"mode": "periodic", "retention": "1h"}}}, False),
    ],
)
def test_a_cluster_without_kubernetes_needs_auto_compaction(keys: dict[str, Any], warns: bool) -> None:
    assert compaction_warnings(parse(base() | keys, files=FakeFiles())) == [NOTHING_COMPACTS] * warns
