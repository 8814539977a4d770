"""etcd of each minor version starts with its configuration file and uses its settings. Only on loopback."""

from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.settings import Settings
from tests.etcd.cases import CUSTOMISED, RELEASES
from tests.etcd.tls_member import ADDRESS, metrics, running

pytestmark = pytest.mark.engine


@pytest.mark.parametrize("version", RELEASES)
def test_a_member_serves_only_clients_with_a_certificate(version: str, tmp_path: Path) -> None:
    with running(version, Settings(), tmp_path) as member:
        assert member.etcdctl("put", "a", "b").stdout == "OK\n"
        assert member.etcdctl("get", "a", identified=False).returncode != 0


@pytest.mark.parametrize("version", RELEASES)
def test_corruption_checks_are_on_in_every_minor_version(version: str, tmp_path: Path) -> None:
    with running(version, Settings(), tmp_path) as member:
        if version.startswith("3.5"):
            logged = member.logged()
            assert (logged["initial-corrupt-check"], logged["compact-check-time-enabled"]) == (True, True)
        else:  # the log always has false
            features = metrics(member.member, "/metrics")
            for gate in ("InitialCorruptCheck", "CompactHashCheck"):
                assert f'etcd_server_feature_enabled{{name="{gate}",stage="ALPHA"}} 1' in features


@pytest.mark.parametrize("version", RELEASES)
def test_etcd_uses_custom_settings(version: str, tmp_path: Path) -> None:
    settings = copy_with(CUSTOMISED[0], log_level="info")
    with running(version, settings, tmp_path) as member:
        logged = member.logged()
        assert logged["name"] == "y"
        assert (logged["heartbeat-interval"], logged["election-timeout"]) == ("300ms", "3s")
        assert (logged["snapshot-count"], logged["max-wals"]) == (50000, 8)
        assert logged["quota-backend-bytes"] == 4 << 30
        assert logged["max-request-bytes"] == 4 << 20
        assert logged["corrupt-check-time-interval"] == "12h0m0s"
        assert logged["compact-check-time-interval"] in ("5m0s", 300)
        assert (logged["auto-compaction-mode"], logged["auto-compaction-retention"]) == ("revision", "10µs")
        assert f"http://{ADDRESS}:{member.member.ports.metrics}" in logged["listen-metrics-urls"]
