"""The clients of a member, from the sockets of its host."""

import socket
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.observe.clients import client_sources
from etcd_cluster.workflows.restore.clients import client_addresses, loopback_programs
from tests.helpers.directory import Place

PRINTED = """\
0      0      192.0.2.1:2379            192.0.2.7:5001          users:(("etcd",pid=1,fd=9))
0      36     [::ffff:192.0.2.1]:2379   [::ffff:192.0.2.8]:5002 users:(("etcd",pid=1,fd=10))
0      0      [2001:db8::1]:2379        [2001:db8::9]:5003
0      0      127.0.0.1:2379            127.0.0.1:5004          users:(("etcd",pid=1,fd=11))
0      0      127.0.0.1:5004            127.0.0.1:2379          users:(("etcdctl",pid=2,fd=3))
0      0      127.0.0.1:2379            127.0.0.1:5005          users:(("etcd",pid=1,fd=12))
0      0      127.0.0.1:5005            127.0.0.1:2379          users:(("my api",pid=3,fd=3),("child",pid=4,fd=3))
0      0      192.0.2.1:12379           192.0.2.2:2379          users:(("other",pid=5,fd=3))
program grep
program kube-apiserver
"""


def test_the_connections_of_etcd_and_etcdctl_are_no_clients() -> None:
    expected = {"192.0.2.7:5001", "[::ffff:192.0.2.8]:5002", "[2001:db8::9]:5003", "127.0.0.1:5005"}
    assert client_sources(PRINTED, 2379) == expected


def test_a_client_has_an_address_or_is_a_program_at_the_loopback_address() -> None:
    assert client_addresses(PRINTED, 2379) == {"192.0.2.7", "192.0.2.8", "2001:db8::9"}
    assert loopback_programs(PRINTED, 2379) == {"my api", "kube-apiserver"}


@pytest.mark.needs("ss")
def test_the_scripts_find_a_connected_program_and_one_that_will_connect(tmp_path: Path) -> None:
    place = Place(tmp_path)
    with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()) as client:
        port, source = server.getsockname()[1], "{}:{}".format(*client.getsockname())
        with subprocess.Popen([f"127.0.0.1:{port}"], executable="cat", stdin=subprocess.PIPE):
            printed = place.run("clients", PORT=str(port)).stdout
        assert client_sources(place.run("connections", PORT=str(port)).stdout, port) == {source}
    assert loopback_programs(printed, port) >= {"cat", Path("/proc/self/comm").read_text().strip()}
    assert client_addresses(printed, port) == set()


def test_the_gateway_of_etcd_is_no_client_of_a_restore() -> None:
    printed = "".join(
        f'0 0 {address}:{local} {address}:{peer} users:(("etcd",pid=1,fd=9))\n'
        for address in ("127.0.0.1", "192.0.2.1")
        for local, peer in ((2379, 5001), (5001, 2379))
    )
    assert (client_addresses(printed, 2379), loopback_programs(printed, 2379)) == (set(), set())
