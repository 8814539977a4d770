"""The output of a login or sudo is not part of a script's output. Real SSH servers and shells on loopback."""

import asyncio
import os
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any

import asyncssh
import pytest

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits, DesiredMember
from tests.ssh.servers import HOST, LOOPBACK, USER, access, private, public, server

FAILING = Script("etcdctl", {"LOCK": "/nowhere/lock", "ARGUMENTS": "x", "ENDPOINT": "y"})
GREETING = "#!/bin/sh\nprintf 'Welcome to prod\\nMind the gap ' | tee /dev/stderr\n"
WARNING = "#!/bin/sh\necho 'sudo: unable to resolve host m1: Name or service not known' >&2\nshift\nexec \"$@\"\n"


@pytest.fixture
def there(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The first directory in the PATH of the host."""
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    return tmp_path


def put(place: Path, text: str) -> None:
    place.write_text(text)
    place.chmod(0o755)


def with_host(use: Callable[[Connections], Coroutine[Any, Any, None]], user: str = "root") -> None:
    async def run() -> None:
        async with server(HOST) as port:
            fix_option = copy_with(access(port, HOST, private(USER)), user=user)
            target = DesiredMember(name="m1", address="192.0.2.1", host=fix_option, host_identity="x")
            async with Connections((target,), DesiredLimits(), patience=0) as hosts:
                await use(hosts)

    asyncio.run(run())


def test_a_warning_of_sudo_is_not_reported_as_missing_permission(there: Path) -> None:
    async def use(hosts: Connections) -> None:
        with pytest.raises(ScriptError, match="the script 'etcdctl' failed") as failed:
            await hosts.run("m1", FAILING)
        assert "/nowhere/lock" in failed.value.stderr
        assert "sudo" not in failed.value.stderr

    put(there / "sudo", WARNING)
    with_host(use, user="admin")


def test_the_greeting_of_a_login_is_not_part_of_the_output(there: Path) -> None:
    async def use(hosts: Connections) -> None:
        assert float(await hosts.run("m1", Script("clock"))) > 0
        session = await hosts.open_session("m1", Script("preflight", {"PORTS": "", "ADDRESS": "127.0.0.1"}))
        assert session.first_line == "here"
        assert float(await session.ask("clock", 20)) > 0
        await session.end()
        with pytest.raises(ScriptError) as failed:
            await hosts.open_session("m1", FAILING)
        assert "Welcome" not in failed.value.stderr

    put(there / "bash", GREETING + 'exec /bin/bash "$@"\n')
    with_host(use)


def test_a_login_without_a_shell_is_reported_with_its_output(there: Path) -> None:
    async def use(hosts: Connections) -> None:
        for start in (hosts.run, hosts.open_session):
            with pytest.raises(UnreachableError, match=r"the user root gets no shell.*not available") as refused:
                await start("m1", Script("clock"))
            assert refused.value.refused

    for code in (0, 1):
        put(there / "bash", f"#!/bin/sh\necho 'This account is currently not available.'\nexit {code}\n")
        with_host(use)


class EndsAtOnce(asyncssh.SSHServer, asyncssh.SSHServerSession):
    """Its sessions end before the client can send a script, as with a fast host and a busy client."""

    def session_requested(self) -> EndsAtOnce:
        return self

    def connection_made(self, channel) -> None:
        self.channel = channel

    def exec_requested(self, _: str) -> bool:
        return True

    def session_started(self) -> None:
        self.channel.write_stderr("sudo: a password is required\n")
        self.channel.exit(1)


@pytest.mark.parametrize("start", [Connections.run, Connections.open_session])
def test_a_sudo_that_fails_before_the_script_is_sent_is_not_reported_as_an_unreachable_host(start) -> None:
    async def run() -> None:
        keys = {"server_host_keys": [HOST], "authorized_client_keys": asyncssh.import_authorized_keys(public(USER))}
        async with asyncssh.listen(LOOPBACK, 0, server_factory=EndsAtOnce, **keys) as listener:
            fix_option = copy_with(access(listener.get_port(), HOST, private(USER)), user="admin")
            target = DesiredMember(name="m1", address="192.0.2.1", host=fix_option, host_identity="x")
            async with Connections((target,), DesiredLimits(), patience=0) as hosts:
                await start(hosts, "m1", Script("clock"))

    with pytest.raises(UnreachableError, match=r"admin cannot use sudo.*a password is required") as failed:
        asyncio.run(run())
    assert failed.value.refused
