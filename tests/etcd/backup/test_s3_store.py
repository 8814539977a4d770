"""What the real restic sends to an S3 server, as a proxy on this machine sees it."""

import threading
from collections.abc import Iterator
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from etcd_cluster.components.members.backup import plain_files, secret_files
from etcd_cluster.config.parse import parse
from tests.config.fixtures import FakeFiles, base
from tests.etcd.backup_host import Host
from tests.etcd.real_store import RESTICS, restic_program

pytestmark = pytest.mark.engine


class Proxy(HTTPServer):
    """Answers that no file exists, and passes nothing on."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.requests: list[Request] = []


class Request(BaseHTTPRequestHandler):
    server: Proxy

    def do_GET(self) -> None:
        self.server.requests.append(self)
        self.send_response(HTTPStatus.NOT_FOUND)
        self.end_headers()

    def do_HEAD(self) -> None:
        self.do_GET()


@pytest.fixture
def proxy() -> Iterator[Proxy]:
    with Proxy() as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        yield server
        server.shutdown()
        thread.join()


@pytest.mark.parametrize("version", RESTICS)
def test_region_bucket_lookup_proxy_and_the_whole_path_reach_the_server(
    tmp_path: Path, proxy: Proxy, version: str
) -> None:
    backup = {
        "store": "s3:http://store.localhost/bucket/a#1?2%41",
        "credentials": "ID:SECRET",
        "region": "eu-1",
        "bucket_lookup": "dns",
        "proxy": f"http://127.0.0.1:{proxy.server_port}",
        "restic": {"archive": "downloads/restic.bz2"},
    }
    spec = parse(base() | {"backup": backup}, secrets={"backup"}, files=FakeFiles())
    assert spec.backup is not None
    host = Host(tmp_path)
    for name, file in (plain_files(spec, spec.backup, spec.etcd_members[0]) | secret_files(spec.backup, "p")).items():
        (tmp_path / "backup" / name).write_text(file.content)
    (tmp_path / "backup/restic").unlink()
    (tmp_path / "backup/restic").symlink_to(restic_program(version))

    assert host.run("list").returncode == 1
    [*_, last] = proxy.requests
    assert last.path == "http://bucket.store.localhost/a%231%3F2%2541/config"
    assert "/eu-1/s3/aws4_request" in last.headers["Authorization"]
