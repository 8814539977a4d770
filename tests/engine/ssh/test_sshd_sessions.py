"""The limit of sessions, with the sshd of the lab's image on loopback. It needs no machines."""

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.client_hosts.hosts import all_logins
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.observed import Observation
from tests.engine.helpers.sshd import running_sshd
from tests.ssh.servers import run, target

pytestmark = pytest.mark.usefixtures("the_lab")
CLOCK = Script("clock")


@contextmanager
def sshd(folder: Path, sessions: int) -> Iterator[DesiredMember]:
    with running_sshd(folder, f"MaxSessions {sessions}") as port:
        yield target("m1", port)


def logins(folder: Path) -> int:
    return (folder / "log").read_text().count("Accepted publickey")


@pytest.mark.parametrize(("sessions", "most_logins"), [(10, 1), (2, 3), (1, 6)])
def test_twelve_clients_on_the_host_of_a_member_are_read_and_the_run_keeps_its_lock(
    tmp_path: Path, sessions: int, most_logins: int
) -> None:
    async def use(member: DesiredMember) -> None:
        shared = {"kind": "plain", "hosts": [{"name": "m1", "login": member.host}], "owner": "root", "timeout": 1}
        clients = [{"name": f"c{one}", "directory": f"/run/c{one}", "files": {}, **shared} for one in range(12)]
        desired = Desired(cluster="c", stack="s", founder="p", members=(member,), declared=clients)
        async with run("first", *all_logins(desired)) as hosts:
            assert await hosts.lock(["m1"])
            reading = with_client_hosts(Observation(hosts=()), desired, hosts)
            seen, _ = await asyncio.gather(reading, hosts.run("m1", CLOCK))
            assert [host.unreachable for host in seen.client_hosts] == [""] * 12
            assert not await hosts.lock(["m1"]), "the lock was lost, and taken again"

    with sshd(tmp_path, sessions) as member:
        asyncio.run(use(member))
    assert 1 <= logins(tmp_path) <= most_logins


def test_two_sessions_of_one_connection_are_enough_for_a_lock_and_one_script_at_a_time(tmp_path: Path) -> None:
    async def use(member: DesiredMember) -> None:
        async with run("first", member) as hosts:
            assert await hosts.lock(["m1"])
            for script in [CLOCK, Script("clock", is_repeated=True)] * 20:
                await hosts.run("m1", script)

    with sshd(tmp_path, 2) as member:
        asyncio.run(use(member))
    assert logins(tmp_path) == 1


def test_an_sshd_that_allows_no_session_is_named_as_the_cause(tmp_path: Path) -> None:
    async def use(member: DesiredMember) -> None:
        async with run("first", member) as hosts:
            await hosts.run("m1", CLOCK)

    with sshd(tmp_path, 0) as member, pytest.raises(UnreachableError, match=r"no access .* check MaxSessions"):
        asyncio.run(use(member))
