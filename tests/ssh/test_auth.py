"""Logins through a jump host and with an SSH agent. Real SSH servers and a real agent, on loopback."""

import asyncio
import os
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from threading import Thread

import asyncssh
import pytest

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.ssh import auth
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits, DesiredMember, SshAccess
from tests.helpers.needs import require_programs
from tests.ssh.servers import HOST, USER, access, private, server

BETWEEN = asyncssh.generate_private_key("ssh-ed25519")


@pytest.fixture(autouse=True)
def ssh_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty ~/.ssh, and no agent."""
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    (tmp_path / ".ssh").mkdir()
    return tmp_path / ".ssh"


async def log_in(fix_option: SshAccess) -> None:
    """Runs a script that fails on the host, because the directory of its lock is missing: so the login works."""
    target = DesiredMember(name="m1", address="192.0.2.1", host=fix_option, host_identity="x")
    async with Connections((target,), DesiredLimits(), patience=0) as hosts:
        with pytest.raises(ScriptError):
            await hosts.run("m1", Script("etcdctl", {"LOCK": "/nowhere/lock", "ARGUMENTS": "x", "ENDPOINT": "y"}))


def through(pinned: asyncssh.SSHKey) -> None:
    async def run() -> None:
        async with server(HOST) as port, server(BETWEEN) as between:
            await log_in(access(port, HOST, private(USER), access(between, pinned, private(USER))))

    asyncio.run(run())


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The socket of an agent without keys."""
    socket = tmp_path / "agent"
    require_programs("ssh-agent", "ssh-add")
    process = subprocess.Popen(["ssh-agent", "-D", "-a", socket], stdout=subprocess.DEVNULL)
    monkeypatch.setenv("SSH_AUTH_SOCK", str(socket))
    while not socket.exists():
        assert process.poll() is None
    yield socket
    process.terminate()
    process.wait()


def with_own_keys(**settings: object) -> None:
    async def run() -> None:
        async with server(HOST) as port:
            await log_in(copy_with(access(port, HOST, None), **settings))

    asyncio.run(run())


def test_a_host_can_be_reached_through_a_jump_host() -> None:
    through(BETWEEN)


def test_a_jump_host_with_another_host_key_than_expected_is_named() -> None:
    with pytest.raises(UnreachableError, match=r"on the jump host 127\.0\.0\.1: .* which may be an attack") as failed:
        through(HOST)
    assert failed.value.exists  # so `vacate` does not leave etcd on the host


def test_a_key_of_the_ssh_agent_is_used(agent: Path) -> None:  # noqa: ARG001
    subprocess.run(["ssh-add", "-q", "-"], input=USER.export_private_key(), check=True)
    with_own_keys()


def test_the_error_for_an_agent_without_a_key_has_a_fix(agent: Path) -> None:  # noqa: ARG001
    with pytest.raises(UnreachableError, match=r"there is no SSH key: .* with ssh-add") as failed:
        with_own_keys()
    assert failed.value.exists  # the missing key does not mean that the host is gone


def test_the_error_for_a_missing_agent_has_a_fix(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("SSH_AUTH_SOCK", str(tmp_path / "gone"))
    with pytest.raises(UnreachableError, match=r"there is no SSH key: .* with ssh-add"):
        with_own_keys()


@pytest.mark.needs("ssh")
@pytest.mark.parametrize("host", ["*", "127.0.0.*", "m1", "alias other\n HostName 127.0.0.1"])
def test_the_key_file_that_ssh_has_for_the_host_is_used(ssh_folder: Path, host: str) -> None:
    USER.write_private_key(ssh_folder / "work")
    (ssh_folder / "config").write_text(f"Host {host}\n IdentityFile ~/.ssh/work\n")
    with_own_keys()


def test_the_key_file_of_another_host_is_not_used(ssh_folder: Path) -> None:
    USER.write_private_key(ssh_folder / "work")
    (ssh_folder / "config").write_text("Host other\n HostName 127.0.0.11\n IdentityFile ~/.ssh/work\n")
    with pytest.raises(UnreachableError, match="there is no SSH key"):
        with_own_keys()


def test_a_default_key_file_needs_neither_ssh_nor_the_file_of_a_colleague(ssh_folder: Path, monkeypatch) -> None:
    USER.write_private_key(ssh_folder / "id_ed25519")
    monkeypatch.setenv("PATH", str(ssh_folder))

    async def offered() -> list[bytes]:
        async with auth.login_keys(copy_with(access(22, HOST, None), identity_file="~/.ssh/of-ana")) as keys:
            return [key.public_data for key in keys]

    assert asyncio.run(offered()) == [USER.public_data]


def test_a_key_file_is_used_next_to_an_agent_with_another_key(agent: Path, ssh_folder: Path) -> None:  # noqa: ARG001
    subprocess.run(["ssh-add", "-q", "-"], input=BETWEEN.export_private_key(), check=True)
    USER.write_private_key(ssh_folder / "id_ed25519")
    with_own_keys()


def test_a_stack_that_stores_a_key_uses_no_other(ssh_folder: Path) -> None:
    USER.write_private_key(ssh_folder / "id_ed25519")
    with pytest.raises(UnreachableError, match="rejects"):
        with_own_keys(private_key=private(BETWEEN))


def hang_up(listening: socket.socket) -> None:
    caller, _ = listening.accept()
    caller.close()


@pytest.mark.parametrize("closes", [True, False])
def test_an_agent_that_does_not_answer_is_reported(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, *, closes: bool
) -> None:
    monkeypatch.setenv("SSH_AUTH_SOCK", str(tmp_path / "agent"))
    monkeypatch.setattr(auth, "AGENT", 0.2)

    with socket.socket(socket.AF_UNIX) as there:
        there.bind(str(tmp_path / "agent"))
        there.listen()
        if closes:
            Thread(target=hang_up, args=[there]).start()
        with pytest.raises(UnreachableError, match=r"the SSH agent .* does not list its keys: restart the SSH agent"):
            with_own_keys()


def test_the_error_for_a_user_without_sudo_has_a_fix(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sudo = tmp_path / "sudo"
    sudo.write_text("#!/bin/sh\necho 'sudo: a password is required' >&2\nexit 1\n")
    sudo.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")

    async def run() -> None:
        async with server(HOST) as port:
            fix_option = copy_with(access(port, HOST, private(USER)), user="plain")
            with pytest.raises(
                UnreachableError, match=r"plain cannot use sudo without a password .* Allow this in sudoers"
            ):
                await log_in(fix_option)

    asyncio.run(run())
