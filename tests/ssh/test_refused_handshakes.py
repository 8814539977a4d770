"""What the phase `check` reads of a real member on loopback: its log and its connections."""

import socket
import time
from pathlib import Path

import pytest

from etcd_cluster.etcd.settings import Settings
from etcd_cluster.observe.clients import client_sources
from etcd_cluster.state.rejections import Rejection, parse_rejections
from tests.etcd.cases import RELEASES
from tests.etcd.tls_member import ADDRESS, SECONDS, running
from tests.helpers.directory import Place

pytestmark = pytest.mark.engine


def sources(place: Place, port: int) -> set[str]:
    return client_sources(place.run("connections", PORT=str(port)).stdout, port)


def logged(place: Place, number: int) -> set[Rejection]:
    """The rejections in the log, as soon as it has this number of them."""
    end = time.monotonic() + SECONDS
    while len(found := parse_rejections(place.run("rejected", WHOLE="yes").stdout)) < number:
        assert time.monotonic() < end, found
        time.sleep(0.1)
    return found


@pytest.mark.parametrize("version", RELEASES)
def test_a_member_logs_the_test_handshake_like_clients_and_lists_no_own_connection(
    version: str, tmp_path: Path
) -> None:
    place = Place(tmp_path)
    (place.bin / "journalctl").write_text(f"#!/bin/bash\ncat '{tmp_path}/log'\n")
    (place.bin / "journalctl").chmod(0o755)
    with running(version, Settings(log_level="warn"), tmp_path) as member:
        port = member.member.ports.client
        assert place.run("fail_handshake", PORT=str(port)).returncode == 0
        assert [one.is_own_test for one in logged(place, 1)] == [True]

        member.etcdctl("get", "a", "--command-timeout=1s", identified=False)
        assert sum(one.is_anonymous for one in logged(place, 2)) == 1

        assert sources(place, port) == set()
        with socket.create_connection((ADDRESS, port)) as client:
            assert sources(place, port) == {"{}:{}".format(*client.getsockname())}
