"""A change that etcd rejects is rolled back, and renewed certificates need no restart."""

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.broken import Breakable
from tests.engine.helpers.stack import Stack

REFUSES = r'[Service]\nExecStartPre=+/bin/sh -c "! grep -qx heartbeat-interval:.150 /opt/etcd/current/cfg/etcd.yml"\n'
LAST_START = "journalctl -u etcd -o cat | grep 'starting an etcd server' | tail -1"


@pytest.fixture
def cluster(cluster: Stack, machines: Machines) -> Breakable:
    return Breakable(cluster, machines)


def served_serials(cluster: Breakable) -> set[str]:
    """The serial numbers of the certificates on all client and peer ports, read from another member."""
    serials: set[str] = set()
    for machine in cluster.machines.machines:
        neighbour = next(name for name in cluster.names if name != machine["name"])
        for port in (2379, 2380):
            seen = f"timeout 20 openssl s_client -connect {machine['address']}:{port} </dev/null 2>/dev/null"
            serials.add(cluster.machines.run(neighbour, f"{seen} | openssl x509 -noout -serial").strip())
    return serials


def test_all_members_serve_renewed_certificates_without_a_restart(cluster: Breakable) -> None:
    previous, before = served_serials(cluster), cluster.starts()
    cluster.stack.set_key("certificates.leaf.validity", "300d")
    assert "update m1 without a restart" in cluster.stack.up()
    renewed = served_serials(cluster)
    assert len(renewed) == len(previous) == 2 * len(cluster.names)
    assert not renewed & previous
    assert cluster.starts() == before


# Last, because its restarts leave each member running the current file set, as later files expect.
def test_up_rolls_back_a_setting_that_etcd_rejects_and_the_next_up_tries_again(cluster: Breakable) -> None:
    before = cluster.starts()
    cluster.stack.set_key("settings.heartbeat_interval", "150ms")
    cluster.stack.set_key("settings.extra.max-learners", "2")
    for name in cluster.names:
        cluster.drop_in(name, REFUSES)
    failed = cluster.stack.run("up", "--yes")
    assert failed.code != 0
    assert "was rolled back, and is healthy again" in failed.text
    assert "running is serving: 3 of 3 members healthy" in failed.text
    assert "result exit-code" in failed.text
    assert "Traceback" not in failed.text
    assert len([name for name, start in cluster.starts().items() if start != before[name]]) == 1
    for name in cluster.names:
        assert '"max-learners":1' in cluster.machines.run(name, LAST_START)
        cluster.drop_in(name, "")
    cluster.stack.up()
    assert not set(cluster.starts().values()) & set(before.values())
    for name in cluster.names:
        assert '"max-learners":2' in cluster.machines.run(name, LAST_START)
