"""The image of VMs, downloaded from a real server."""

import hashlib
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from etcd_cluster.components.artifacts.artifacts import ArtifactError
from etcd_cluster.components.hosts.libvirt.image import ensure_image
from etcd_cluster.hypervisors.images import local_path

CONTENT = b"image" * 1000
SHA256 = hashlib.sha256(CONTENT).hexdigest()
requests: list[str] = []


class Slow(BaseHTTPRequestHandler):
    """Answers slowly, so that requests at the same time overlap."""

    def do_GET(self) -> None:
        requests.append(self.path)
        self.send_response(200)
        self.send_header("Content-Length", str(len(CONTENT)))
        self.end_headers()
        self.wfile.write(CONTENT[:100])
        time.sleep(0.3)
        self.wfile.write(CONTENT[100:])

    def log_message(self, *_: object) -> None:
        return


@pytest.fixture
def url(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """The URL of the image."""
    monkeypatch.chdir(tmp_path)
    requests.clear()
    server = ThreadingHTTPServer(("127.0.0.1", 0), Slow)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{server.server_port}/image.qcow2"
    server.shutdown()
    server.server_close()


def test_an_image_for_several_hypervisors_at_the_same_time_is_downloaded_once(url: str) -> None:
    with ThreadPoolExecutor() as hypervisors:
        list(hypervisors.map(lambda _: ensure_image(url, SHA256), range(3)))
    assert local_path(url, SHA256).read_bytes() == CONTENT
    assert requests == ["/image.qcow2"]


def test_a_missing_image_is_an_error_with_its_path(tmp_path: Path) -> None:
    with pytest.raises(ArtifactError, match=f"{tmp_path}/none could not be read: .*No such file"):
        ensure_image(str(tmp_path / "none"), SHA256)


def test_an_image_that_its_publisher_has_replaced_is_an_error_with_both_ways_on(url: str) -> None:
    with pytest.raises(ArtifactError, match=r"copy .cache/downloads/a{64} from .* Or set `image`"):
        ensure_image(url, "a" * 64)
