"""`bundle` with real pip and a mirror of small files.

tests/engine/installation/test_offline_site.py installs the real programs.
"""

import ast
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from importlib import metadata
from pathlib import Path
from threading import Thread

import pytest

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.project.bundle import install
from tests.cli.calls import answer_of
from tests.helpers.mirror import ETCD, RESTIC, pack, plugin_names, publish_checksums, pulumi_name, write_empty_wheel

pytestmark = pytest.mark.slow
PULUMI = b'#!/bin/sh\necho "$* $PIP_NO_INDEX" >>"$HOME/calls"\n'
PACKAGES = ("asyncssh", "cryptography", "hpack", "pip", "psutil", "pulumi", "pyyaml", "rich", "setuptools")
PLATFORMS = {"linux-amd64": "manylinux_2_26_x86_64", "darwin-arm64": "macosx_11_0_arm64"}
TLS = plugin_names()["tls"]


class Mirror(HTTPServer):
    def __init__(self, shelf: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.shelf, self.requests = shelf, []
        self.breaks_in, self.has_ranges = "", True

    def bundle(self, *more: str) -> dict:
        url = f"http://127.0.0.1:{self.server_port}"
        sources = ["--release", url, "--restic", str(self.shelf), "--pulumi", url, "--wheels", str(self.shelf)]
        return json.loads(answer_of("bundle", "the bundle", "--json", *sources, *more).text)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        file = self.server.shelf / self.path[1:]
        if not file.exists():
            self.send_error(404)
            return
        start = int(self.headers.get("Range", "=0-").partition("=")[2][:-1]) if self.server.has_ranges else 0
        self.server.requests.append((file.name, start))
        content = file.read_bytes()[start:]
        self.send_response(206 if start else 200)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content[:100] if file.name == self.server.breaks_in else content)


@pytest.fixture
def mirror(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Mirror]:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("PIP_FIND_LINKS", raising=False)
    shelf = tmp_path / "shelf"
    shelf.mkdir()
    for name in (*PACKAGES, *(f"pulumi_{plugin}" for plugin in plugin_names())):
        write_empty_wheel(shelf, name, metadata.version(name))
    write_empty_wheel(shelf, "wheel", "1")
    for platform, tag in PLATFORMS.items():
        write_empty_wheel(shelf, "pydantic", metadata.version("pydantic"), tag)
        for name in (ETCD, RESTIC, pulumi_name(platform), *plugin_names(platform).values()):
            pack(shelf / name, {"pulumi/pulumi": PULUMI})
    publish_checksums(shelf)
    with Mirror(shelf) as server:
        Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.shutdown()


def run_installer(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, "-S", "the bundle/install.py", *arguments], capture_output=True, text=True)


def refusal_at_the_site(*arguments: str) -> str:
    before = os.listdir()
    refused = run_installer(*arguments)
    assert (refused.returncode, os.listdir()) == (3, before), refused.stderr
    return refused.stderr


def test_one_command_installs_the_program_pulumi_its_plugins_and_the_releases(mirror: Mirror) -> None:
    files = mirror.bundle()["files"]
    assert {"wheels/pip", "wheels/setuptools", "wheels/wheel"} <= {name.partition("-")[0] for name in files}
    assert "shelf exists, and is not a virtual environment" in refusal_at_the_site("shelf")
    done = run_installer("my tools")
    assert done.returncode == 0, done.stderr
    assert Path("my tools/bin/etcd-cluster").exists()
    assert sorted(os.listdir("my tools/releases/etcd")) == ["SHA256SUMS", ETCD]
    assert Path("calls").read_text().splitlines()[2].endswith(f"{TLS} 1")


@pytest.mark.parametrize(("has_ranges", "start"), [(True, 100), (False, 0)])
def test_a_second_run_goes_on_where_a_download_broke(mirror: Mirror, has_ranges: bool, start: int) -> None:
    mirror.breaks_in, mirror.has_ranges = TLS, has_ranges
    with pytest.raises(OperationError, match=r"the server stopped after .*\nRun the command again to continue"):
        mirror.bundle()
    assert "SHA256SUMS is missing" in refusal_at_the_site()
    mirror.breaks_in, mirror.requests = "", []
    mirror.bundle()
    assert [one for one in mirror.requests if one[0].startswith(("pulumi-r", "pulumi-v"))] == [(TLS, start)]
    assert Path("the bundle/pulumi", TLS).read_bytes() == (mirror.shelf / TLS).read_bytes()


def test_all_missing_and_changed_files_are_named_and_a_second_run_repairs_them(mirror: Mirror) -> None:
    files = mirror.bundle()["files"]
    changed = [f"pulumi/{TLS}", "wheels/wheel-1-py3-none-any.whl"]
    for name in changed:
        os.truncate(f"the bundle/{name}", 100)
    Path("the bundle/releases/etcd", ETCD).unlink()
    expected = {f"releases/etcd/{ETCD} is missing.", *(f"{name} was changed." for name in changed)}
    assert expected <= set(refusal_at_the_site().splitlines())
    assert mirror.bundle()["files"] == files


def test_a_bundle_for_another_platform_has_its_wheels_and_is_not_installed_here(mirror: Mirror) -> None:
    files = mirror.bundle("--platform", "darwin-arm64")["files"]
    assert [name.endswith("macosx_11_0_arm64.whl") for name in files if "pydantic" in name] == [True]
    assert "is for darwin-arm64, but this machine is linux-amd64" in refusal_at_the_site()
    with pytest.raises(RefusalError, match="contains a bundle for other versions or machines"):
        mirror.bundle()


def test_a_bundle_for_another_python_names_it_also_to_an_old_one(mirror: Mirror) -> None:
    mirror.bundle("--python", "3.40")
    assert "Run this file with python3.40" in refusal_at_the_site()
    ast.parse(Path(install.__file__).read_text(), feature_version=(3, 6))


@pytest.mark.parametrize("name", [ETCD, pulumi_name(), TLS])
def test_a_wrong_file_of_the_mirror_does_not_get_into_the_bundle(mirror: Mirror, name: str) -> None:
    (mirror.shelf / name).write_text("<html>Log in</html>")
    with pytest.raises(OperationError, match=f"{name} does not match its checksum"):
        mirror.bundle()
    assert list(Path("the bundle").rglob(f"{name}*")) == []


def test_a_folder_with_files_of_the_user_is_refused(mirror: Mirror) -> None:
    Path("the bundle/wheels").mkdir(parents=True)
    with pytest.raises(RefusalError, match="contains other files"):
        mirror.bundle()
    assert os.listdir("the bundle") == ["wheels"]


@pytest.mark.parametrize(
    ("typed", "platform"),
    [("Linux x86_64", "linux-amd64"), (" linux/aarch64", "linux-arm64"), ("macOS-x64", "darwin-amd64")],
)
def test_platform_and_python_are_understood_as_other_programs_print_them(typed: str, platform: str) -> None:
    _, options = parse_arguments(["bundle", "--platform", typed, "--python", "Python 3.15.3"])
    assert (options.platform, options.python) == (platform, "3.15")


def test_the_wheels_of_the_bundle_itself_are_no_source_and_stay(mirror: Mirror) -> None:
    mirror.bundle()
    before = sorted(Path("the bundle").rglob("*"))
    with pytest.raises(RefusalError, match="would empty"):
        mirror.bundle("--wheels", "the bundle/wheels")
    assert sorted(Path("the bundle").rglob("*")) == before
