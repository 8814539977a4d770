"""The vote of a member whose host was not read, and the tests of its ports."""

import asyncio
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.votes import with_votes
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.vms import VmState
from etcd_cluster.state.votes import OPEN, REFUSED, SILENT, judge_vote
from tests.helpers.desired_states import desired, etcd
from tests.helpers.directory import Place
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import alone, changed, removed, without

WITH_QUORUM = without(confirmed()[0], "m3")
NO_MEMBER = changed(alone(), "m1", identity=None)
NO_HOST = Observation(hosts=())
M3 = Unreachable(name="m3", reason="the host rejects the key", refused=True)
M3_OPEN = copy_with(M3, has_open_port=True)
M3_OFF = copy_with(M3, vm=VmState(description="its VM is shut off", has_data=True, is_off=True))
CASES = {
    "a read succeeds": (M3_OPEN, alone(), OPEN, True, "votes"),
    "its port is open, but no read succeeds": (M3_OPEN, WITH_QUORUM, OPEN, False, "unknown"),
    "its port refuses a member": (M3, alone(), REFUSED, False, "down"),
    "its port refuses a host that is no member": (M3, NO_MEMBER, REFUSED, False, "unknown"),
    "a quorum does not reach it": (M3, WITH_QUORUM, SILENT, False, "down"),
    "a minority does not reach it": (M3, alone(), SILENT, False, "unknown"),
    "no peer could try": (M3, WITH_QUORUM, "", False, "unknown"),
    "it was removed": (M3_OPEN, removed(WITH_QUORUM, "m3"), OPEN, False, "down"),
    "its VM is shut off": (M3_OFF, NO_HOST, "", False, "down"),
    "it answers although its VM is shut off": (copy_with(M3_OFF, has_open_port=True), alone(), OPEN, False, "unknown"),
    "only its login has failed": (M3, NO_HOST, "", False, "unknown"),
}


@pytest.mark.parametrize(("host", "observation", "answer", "is_healthy", "vote"), CASES.values(), ids=CASES)
def test_the_vote_follows_from_the_evidence(host, observation, answer, is_healthy, vote) -> None:
    healthy_urls = [etcd("m3").client_url] if is_healthy else []
    assert judge_vote(host, etcd("m3"), observation, {"m1": answer}, healthy_urls) == vote


@pytest.fixture
def port() -> Iterator[int]:
    """A port that is open at 127.0.0.1, and closed at 127.0.0.2."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server.getsockname()[1]


def test_a_peer_tells_an_open_port_from_a_closed_one(port: int, tmp_path: Path) -> None:
    done = Place(tmp_path).run("try_peer_ports", ADDRESSES="127.0.0.1 127.0.0.2", PORT=str(port), SECONDS_EACH="5")
    assert sorted(done.stdout.splitlines()) == [f"{OPEN} 127.0.0.1", f"{REFUSED} 127.0.0.2"]


def is_seen_open(address: str, port: int, **login: object) -> bool:
    [member] = desired(1).members
    member = copy_with(member, address=address, host=copy_with(member.host, **{"address": address} | login))
    state: Desired = copy_with(desired(1), members=(member,), client_port=port)
    unread = Observation(hosts=(), unreachable=(Unreachable(name="m1", reason="no answer"),))
    observation = asyncio.run(with_votes(unread, state, Connections(state.members, state.limits)))
    return observation.unreachable[0].has_open_port


def test_this_machine_tries_the_client_port_only_if_ssh_takes_the_same_route(port: int) -> None:
    assert is_seen_open("127.0.0.1", port)
    assert not is_seen_open("127.0.0.2", port)
    assert not is_seen_open("127.0.0.1", port, proxy_command="false")
