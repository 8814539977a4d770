"""A real etcd of each minor version uses the options of `settings.extra`. Only on loopback."""

import json
import socket
import ssl

import pytest

from etcd_cluster.etcd.options import kinds
from etcd_cluster.etcd.options.extra import OPTIONS
from etcd_cluster.etcd.options.names import key_in
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.etcd.versions import minor_version
from tests.etcd.cases import RELEASES
from tests.etcd.releases import free_ports
from tests.etcd.tls_member import ADDRESS, SECONDS, running

pytestmark = pytest.mark.engine
BY_KIND = {
    kinds.SWITCH: True,
    kinds.DURATION: "3s",
    kinds.DURATION_OR_ZERO: "3s",
    kinds.ADDRESS: "127.0.0.1:4317",
    kinds.ORIGINS: "https://a.test:443",
}
BY_NAME = {
    "backend-bbolt-freelist-type": "array",
    "enable-distributed-tracing": False,  # no collector runs
    "initial-election-tick-advance": False,
}
# Of HTTP/2: the preface, no settings, and the consent to those of the server.
GREETING = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes.fromhex("000000040000000000 000000040100000000")
PING = 6


def with_extra(extra):
    return Settings.model_validate_json(json.dumps({"extra": extra}))


def wait_for_ping(member, seconds):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(member.home / "ssl/client-ca.crt")
    context.load_cert_chain(member.home / "ssl/server.crt", member.home / "ssl/server.key")
    context.set_alpn_protocols(["h2"])
    with (
        socket.create_connection((ADDRESS, member.member.ports.client), timeout=seconds) as plain,
        context.wrap_socket(plain, server_hostname=ADDRESS) as connection,
        connection.makefile("rb") as frames,
    ):
        connection.sendall(GREETING)
        while (head := frames.read(9))[3] != PING:
            frames.read(int.from_bytes(head[:3]))


@pytest.mark.parametrize("version", RELEASES)
def test_etcd_serves_with_all_options_that_its_release_has(version, tmp_path):
    values = {name: BY_KIND.get(kind, 7) for name, kind in OPTIONS.items()} | BY_NAME
    extra = {name: value for name, value in values.items() if key_in(minor_version(version), name)}
    with running(version, with_extra(extra), tmp_path) as member:
        assert member.etcdctl("put", "a", "b").stdout == "OK\n"
        logged = member.logged()
    assert logged["initial-election-tick-advance"] is False
    assert logged["downgrade-check-interval"] == "3s"
    assert logged["snapshot-catchup-entries"] == 7
    assert logged["cors"] == ["https://a.test:443"]
    assert logged.get("max-learners") == extra.get("max-learners")


@pytest.mark.soak
@pytest.mark.parametrize("version", RELEASES)
def test_etcd_sends_keepalives_only_on_a_port_without_http(version, tmp_path):
    """If a release sends them on our client port too, the warning of the preview must go."""
    settings = with_extra({"grpc-keepalive-interval": "1s"})
    apart, shared = tmp_path / "apart", tmp_path / "shared"
    apart.mkdir()
    shared.mkdir()
    line = f"listen-client-http-urls: https://127.0.0.3:{free_ports().client}\n"
    with running(version, settings, apart, further_lines=line) as member:
        wait_for_ping(member, SECONDS)
    with running(version, settings, shared) as member, pytest.raises(TimeoutError):
        wait_for_ping(member, 3)
