"""The preflights of several members share the facts of the hosts."""

import socket
from pathlib import Path

import asyncssh
import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.preflight.run import are_facts_outdated, run_preflight
from etcd_cluster.state.desired import DesiredLimits, SshAccess
from tests.helpers.desired_states import desired
from tests.helpers.host_facts import unreachable


def test_facts_are_gathered_only_once_if_hosts_stay_unreachable(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    with socket.socket() as closed:  # a port on which no process listens
        closed.bind(("127.0.0.1", 0))
        key = asyncssh.generate_private_key("ssh-ed25519").export_public_key().decode().strip()
        host = SshAccess(address="127.0.0.1", port=closed.getsockname()[1], user="root", host_key=key)
        plain = desired(2)
        members = tuple(copy_with(one, host=host) for one in plain.members)
        wanted = copy_with(plain, members=members, limits=DesiredLimits(connect=0))
        looks = set()
        for name in ("m1", "m2"):
            with pytest.raises(RefusalError):
                run_preflight(wanted, name)
            [kept] = tmp_path.rglob("*.json")
            looks.add(kept.read_text())
    assert len(looks) == 1


def test_facts_are_outdated_if_an_unreachable_host_has_answered_since() -> None:
    seen = copy_with(unreachable(), began=10.0, ended=12.0)  # m1 was unreachable
    assert not are_facts_outdated(seen, 9.0, {})
    assert not are_facts_outdated(seen, 9.0, {"m1": 9.5})
    assert not are_facts_outdated(seen, 9.0, {"m2": 11.0})
    assert are_facts_outdated(seen, 9.0, {"m1": 11.0})


def test_facts_from_before_the_start_of_a_command_are_outdated() -> None:
    assert are_facts_outdated(copy_with(unreachable(), began=10.0, ended=12.0), 13.0, {})
