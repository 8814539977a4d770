"""A connection that was handed over saves the next look its login, and is closed in any case."""

import asyncio

import asyncssh
import pytest

from etcd_cluster.ssh import handover
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredMember
from tests.ssh.servers import HOST, OTHER, USER, access, private, run, server


@pytest.fixture
def logins(monkeypatch: pytest.MonkeyPatch) -> list[asyncssh.SSHClientConnection]:
    made, connect = [], asyncssh.connect

    async def counted(*place: object, **options: object) -> asyncssh.SSHClientConnection:
        made.append(await connect(*place, **options))
        return made[-1]

    monkeypatch.setattr(asyncssh, "connect", counted)
    return made


async def look_twice(pause: float) -> None:
    """Two hosts behind one jump host: first each one alone, then both."""
    async with server(OTHER) as jump_port, server(HOST) as first, server(HOST) as second:
        jump = access(jump_port, OTHER, private(USER))
        members = [
            DesiredMember(name=str(port), address="", host=access(port, HOST, private(USER), jump), host_identity="")
            for port in (first, second)
        ]
        for member in members:
            async with run("", member) as hosts:
                await hosts.run(member.name, Script("clock"))
                hosts.hand_over()
        await asyncio.sleep(pause)
        async with run("", *members) as hosts:
            for member in members:
                await hosts.run(member.name, Script("clock"))
        await asyncio.sleep(0.01)


def test_the_second_look_needs_no_login(logins: list[asyncssh.SSHClientConnection]) -> None:
    asyncio.run(look_twice(0))
    assert [connection.is_closed() for connection in logins] == [True] * 4


def test_a_connection_that_no_look_takes_is_closed(
    logins: list[asyncssh.SSHClientConnection], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(handover, "SECONDS", 0.01)
    asyncio.run(look_twice(0.05))
    assert [connection.is_closed() for connection in logins] == [True] * 7
