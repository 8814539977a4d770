"""Whether the releases of etcd keep a client in its prefixes, as `versions.py` says. Real members, on loopback."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.etcd.settings import Settings
from tests.engine.conftest import VERSION
from tests.engine.helpers.releases import FIRST, LAST
from tests.etcd.tls_member import SECONDS, Running, running

pytestmark = pytest.mark.engine


def with_empty_range_end(member: Running, method: str, key: bytes) -> bytes:
    """The answer to a request of gRPC. etcdctl leaves an empty field out, so this one is written by hand."""
    message = b"\x0a" + bytes([len(key)]) + key + b"\x12\x00"
    ssl = member.home / "ssl"
    command = ["curl", "--disable", "--silent", "--http2", "--noproxy", "*", "--data-binary", "@-"]
    command += ["--cacert", f"{ssl}/client-ca.crt", "--cert", f"{ssl}/server.crt", "--key", f"{ssl}/server.key"]
    command += ["--header", "content-type: application/grpc", f"{member.member.client_url}/etcdserverpb.KV/{method}"]
    frame = len(message).to_bytes(5) + message
    return subprocess.run(command, input=frame, capture_output=True, check=True, timeout=SECONDS).stdout


@pytest.mark.parametrize("version", [FIRST, VERSION, LAST])
def test_an_empty_range_end_means_one_key_in_the_releases_that_get_no_warning(version: str, tmp_path: Path) -> None:
    with running(version, Settings(), tmp_path) as member:
        for request in (
            "put /own/a mine",
            "put /registry/secret hidden",
            "user add root --no-password",
            "user grant-role root root",
            "role add own",
            "role grant-permission own readwrite --prefix /own/",
            "user add server.crt --no-password",
            "user grant-role server.crt own",
            "auth enable",
        ):
            member.etcdctl(*request.split()).check_returncode()
        answer = with_empty_range_end(member, "Range", b"/own/a")
        with_empty_range_end(member, "DeleteRange", b"/own/a")
        as_root = f"--cert={tmp_path}/ssl/tools.crt", f"--key={tmp_path}/ssl/tools.key"
        left = member.etcdctl(*as_root, "get", "--prefix", "--keys-only", "/").stdout.split()
    assert (b"mine" in answer, b"hidden" in answer, left) == (True, False, ["/registry/secret"])
