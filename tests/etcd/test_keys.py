"""The lists of etcd's configuration keys match the source of etcd."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.etcd.options.names import KEYS
from etcd_cluster.etcd.versions import MINORS, Version
from tests.etcd.cases import RELEASES


def source(release: str, folder: Path) -> str:
    """The directory of the server's Go module."""
    argv = ["go", "mod", "download", "-json", f"go.etcd.io/etcd/server/v3@v{release}"]
    environment = os.environ | {"GOSUMDB": "off", "GOTOOLCHAIN": "local"}
    done = subprocess.run(argv, cwd=folder, env=environment, capture_output=True, text=True, check=True)
    return str(json.loads(done.stdout)["Dir"])


def test_each_supported_minor_version_has_a_list() -> None:
    assert sorted(path.name for path in KEYS.iterdir() if path.suffix != ".sh") == sorted(MINORS)


@pytest.mark.parametrize("minor", MINORS)
def test_a_list_is_sorted_and_without_repetition(minor: str) -> None:
    keys = (KEYS / minor).read_text().split()
    assert keys == sorted(set(keys))


@pytest.mark.engine
@pytest.mark.parametrize("release", RELEASES)
def test_a_list_matches_the_source_of_the_release(release: str, tmp_path: Path) -> None:
    argv = [str(KEYS / "extract.sh"), source(release, tmp_path)]
    extracted = subprocess.run(argv, capture_output=True, text=True, check=True, timeout=30)
    assert extracted.stdout == (KEYS / Version.parse(release).minor).read_text()
