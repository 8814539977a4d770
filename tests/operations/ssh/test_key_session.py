"""The script that answers the requests of `keys` and `restore-keys`, with a real member."""

import json
import shutil
from pathlib import Path

import pytest

from etcd_cluster.etcd.settings import Settings
from tests.engine.conftest import VERSION
from tests.etcd.tls_member import running
from tests.operations.directory import Place

pytestmark = pytest.mark.engine


def test_a_heartbeat_gets_no_answer_that_the_next_request_would_take_for_its_own(tmp_path: Path) -> None:
    (tmp_path / "member").mkdir()
    with running(VERSION, Settings(), tmp_path / "member") as member:
        place = Place(tmp_path)
        shutil.copytree(member.home / "ssl", place.root / "ssl")
        (place.root / "current").mkdir()
        (place.root / "current/bin").symlink_to(member.binaries)
        heartbeats, request = "\n\n", "live\n\tget a\t\t\n"
        done = place.run("keys", heartbeats + request, ENDPOINT=member.member.client_url, FILE="", SILENCE="60")
    [answer] = done.stdout.removeprefix("started\n").split(".\n")[:-1]
    assert json.loads(answer)["succeeded"]
