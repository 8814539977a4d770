import asyncio
import socket
from collections.abc import AsyncIterator, Callable, Coroutine
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import asyncssh
import pytest

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.advice.faults import Fault
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.ssh import connections
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits, DesiredMember, SshAccess
from tests.helpers.ssh_shell import serve
from tests.ssh import servers
from tests.ssh.servers import HOST, LOOPBACK, OTHER, USER, private, public


@asynccontextmanager
async def host(pinned: asyncssh.SSHKey = HOST, key: asyncssh.SSHKey = USER) -> AsyncIterator[Connections]:
    authorized = asyncssh.import_authorized_keys(public(USER))
    server = await asyncssh.listen(
        LOOPBACK, 0, server_host_keys=[HOST], authorized_client_keys=authorized, process_factory=serve, encoding=None
    )
    access = SshAccess(
        address=LOOPBACK,
        port=server.get_port(),
        user="root",
        host_key=public(pinned),
        private_key=private(key),
    )
    target = DesiredMember(name="m1", address="192.0.2.1", host=access, host_identity="x")
    try:
        async with Connections((target,), DesiredLimits(), patience=0) as hosts:
            yield hosts
    finally:
        server.close()
        await server.wait_closed()


def with_host(use: Callable[[Connections], Coroutine[Any, Any, None]], **given: asyncssh.SSHKey) -> None:
    async def run() -> None:
        async with host(**given) as hosts:
            await use(hosts)

    asyncio.run(run())


def test_a_failed_script_is_reported_with_its_exit_code_and_error_output() -> None:
    async def use(hosts: Connections) -> None:
        with pytest.raises(ScriptError, match=r"the script 'etcdctl' failed \(exit code \d+\)") as failed:
            await hosts.run("m1", Script("etcdctl", {"LOCK": "/nowhere/lock", "ARGUMENTS": "x", "ENDPOINT": "y"}))
        assert "/nowhere/lock" in failed.value.stderr

    with_host(use)


def test_a_script_that_is_too_slow_is_reported_with_its_time_limit() -> None:
    async def use(hosts: Connections) -> None:
        with pytest.raises(
            UnreachableError, match="is slow: the SSH login worked, but 'observe' did not end within 0 s"
        ):
            await hosts.run("m1", Script("observe"), seconds=0)

    with_host(use)


def test_a_script_that_limits_step_ends_is_reported_with_that_key() -> None:
    async def use(hosts: Connections) -> None:
        hosts._limits = DesiredLimits(step=0)
        with pytest.raises(UnreachableError, match=r"'observe' did not end within limits\.step, 0 s"):
            await hosts.run("m1", Script("observe"))

    with_host(use)


@pytest.mark.slow
def test_a_host_that_does_not_answer_is_reported_with_the_waiting_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connections, "ATTEMPT", 0.2)

    async def run(port: int) -> None:
        access = SshAccess(address=LOOPBACK, port=port, user="root", host_key=public(HOST), private_key=private(OTHER))
        target = DesiredMember(name="m1", address="192.0.2.1", host=access, host_identity="x")
        async with Connections((target,), DesiredLimits(connect=1, observe=0.8)) as hosts:
            with pytest.raises(
                UnreachableError, match=r"m1: the host is unreachable: .* failed: no answer to SSH within 1 s"
            ):
                await hosts.run("m1", Script("observe"))

    with socket.create_server((LOOPBACK, 0)) as mute:
        asyncio.run(run(mute.getsockname()[1]))


def test_a_host_with_another_host_key_than_expected_is_an_error() -> None:
    stranger = asyncssh.generate_private_key("ssh-ed25519")

    async def use(hosts: Connections) -> None:
        with pytest.raises(UnreachableError, match="the host has another SSH host key than expected"):
            await hosts.run("m1", Script("observe"))

    with_host(use, pinned=stranger)


def test_a_rejected_key_is_reported() -> None:
    async def use(hosts: Connections) -> None:
        with pytest.raises(UnreachableError, match="m1: no access to the host: the SSH login failed: the host rejects"):
            await hosts.run("m1", Script("observe"))

    with_host(use, key=OTHER)


def test_an_invalid_key_is_reported() -> None:
    access = SshAccess(address=LOOPBACK, user="root", host_key="ssh-ed25519 nonsense")
    target = DesiredMember(name="m1", address="192.0.2.1", host=access, host_identity="x")

    async def run() -> None:
        async with Connections((target,), DesiredLimits(), patience=0) as hosts:
            with pytest.raises(UnreachableError, match="cannot be read"):
                await hosts.run("m1", Script("observe"))

    asyncio.run(run())


def test_a_closed_port_is_reported_as_connection_refused() -> None:
    access = SshAccess(address=LOOPBACK, port=1, user="root", host_key=public(HOST), private_key=private(USER))
    target = DesiredMember(name="m1", address="192.0.2.1", host=access, host_identity="x")

    async def run() -> None:
        async with Connections((target,), DesiredLimits(), patience=0) as hosts:
            with pytest.raises(
                UnreachableError, match="m1: the host is unreachable: the TCP connection failed: Connection refused"
            ):
                await hosts.run("m1", Script("observe"))

    asyncio.run(run())


def test_a_session_answers_questions_until_it_ends() -> None:
    async def use(hosts: Connections) -> None:
        session = await hosts.open_session("m1", Script("preflight", {"PORTS": "", "ADDRESS": LOOPBACK}))
        try:
            assert float(await session.ask("clock", 20)) > 0
            assert float(await session.ask("clock", 20)) > 0
        finally:
            await session.end()
        with pytest.raises(ScriptError, match="m1: the script 'preflight' failed"):
            await session.ask("clock", 20)

    with_host(use)


@pytest.mark.parametrize("start", [Connections.run, Connections.open_session])
def test_the_error_of_a_script_has_its_fault_and_the_sentence(start: Callable[..., Coroutine[Any, Any, Any]]) -> None:
    async def use(hosts: Connections) -> None:
        with pytest.raises(ScriptError) as failed:
            await start(hosts, "m1", Script("backup_program", {"ROOT": "/no where", "PROGRAM": "drill"}))
        path = "/no where/backup/bin/drill"
        assert (failed.value.code, failed.value.fault) == (65, Fault("not_installed", {"path": path}))
        assert (failed.value.stderr, failed.value.fix) == (f"{path} does not exist", (fix_option(UP),))

    with_host(use)


def test_a_session_that_ends_with_a_fault_has_the_sentence_as_its_reason(tmp_path: Path) -> None:
    file = tmp_path / "etcd.db"
    values = {"ROOT": str(tmp_path), "FILE": str(file), "SIZE": "1", "SHA256": "0", "SILENCE": "20"}
    (tmp_path / "data").mkdir()

    async def use(hosts: Connections) -> None:
        session = await hosts.open_session("m1", Script("receive_file", values))
        with pytest.raises(ScriptError) as failed:
            await session.ask("", 20)
        assert failed.value.reason == (
            f"{file} did not arrive on this host as it was sent: its checksum is wrong.\nRun the command again."
        )

    with_host(use)


def once_silent(port: int, seconds: float) -> Connections:
    """Connections with limits of an hour, to a host that did not answer so many seconds ago."""
    access = SshAccess(address=LOOPBACK, port=port, user="root", host_key=public(HOST), private_key=private(USER))
    target = DesiredMember(name="m1", address="192.0.2.1", host=access, host_identity="x")
    hosts = Connections((target,), DesiredLimits(connect=3600, observe=3600))
    hosts.count_silence("m1", seconds)
    return hosts


@pytest.mark.slow
def test_a_host_that_was_silent_for_the_whole_limit_is_not_waited_for_again() -> None:
    async def run(port: int) -> None:
        async with asyncio.timeout(60), once_silent(port, 3600) as hosts:
            with pytest.raises(UnreachableError, match="m1: the host is unreachable"):
                await hosts.run("m1", Script("clock"))

    # With a full queue, the kernel drops further requests.
    with socket.create_server((LOOPBACK, 0), backlog=0) as full, socket.create_connection(full.getsockname()):
        asyncio.run(run(full.getsockname()[1]))


@pytest.mark.slow
def test_the_next_connections_of_a_run_only_glance_at_a_silent_host(monkeypatch: pytest.MonkeyPatch) -> None:
    async def run(port: int) -> None:
        member = servers.target("m1", port)
        for seconds in (0.2, 3600):
            monkeypatch.setattr(connections, "ATTEMPT", seconds)
            async with (
                asyncio.timeout(60),
                Connections((member,), DesiredLimits(observe=1), 0) as hosts,
            ):
                with pytest.raises(UnreachableError, match="no answer to SSH"):
                    await hosts.run("m1", Script("clock"))

    with socket.create_server((LOOPBACK, 0), backlog=0) as full, socket.create_connection(full.getsockname()):
        asyncio.run(run(full.getsockname()[1]))


@pytest.mark.slow
def test_a_silent_host_that_is_back_has_the_usual_time_for_the_login() -> None:
    class Slow(asyncssh.SSHServer):
        async def begin_auth(self, _username: str) -> bool:
            await asyncio.sleep(connections.GLANCE * 1.5)
            return False

    async def run() -> None:
        options = {"server_host_keys": [HOST], "server_factory": Slow, "process_factory": serve, "encoding": None}
        async with asyncssh.listen(LOOPBACK, 0, **options) as server, once_silent(server.get_port(), 3580) as hosts:
            assert await hosts.run("m1", Script("clock"))

    asyncio.run(run())
