"""The script that answers the requests of `keys` and `restore-keys`, with a real member."""

import json
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION
from tests.ssh.real_host import member_on_host

pytestmark = pytest.mark.engine


def test_a_heartbeat_gets_no_answer_that_the_next_request_would_take_for_its_own(tmp_path: Path) -> None:
    with member_on_host(VERSION, tmp_path) as (member, place):
        heartbeats, request = "\n\n", "live\n\tget a\t\t\n"
        done = place.run("keys", heartbeats + request, ENDPOINT=member.member.client_url, FILE="", SILENCE="60")
    [answer] = done.stdout.removeprefix("started\n").split(".\n")[:-1]
    assert json.loads(answer)["succeeded"]
