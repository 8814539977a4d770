"""Where ssh works, both of our transports work. Where ssh says why not, so do they. It needs no machines."""

import asyncio
import re
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.components.remote.commands import root_shell_line
from etcd_cluster.observe.cluster import observe
from etcd_cluster.plan.unreachable import refuse_unreachable
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired, DesiredMember, SshAccess
from tests.engine.helpers.sshd import running_sshd
from tests.engine.helpers.stack import PROJECT
from tests.engine.ssh.situations import ON_THE_HOST, ON_THE_JUMP_HOST, USERS, Situation
from tests.ssh.servers import HOST, LOOPBACK, USER, private, public
from tests.toolchain.plugin import Plugin, Refused

pytestmark = pytest.mark.usefixtures("the_lab")


@contextmanager
def host_in(situation: Situation, folder: Path, jump: SshAccess | None = None) -> Iterator[SshAccess]:
    with running_sshd(folder, situation.settings, USERS + situation.prepare) as port:
        keys = {"host_key": public(HOST), "private_key": private(USER)}
        yield SshAccess(address=LOOPBACK, port=port, user="admin", jump=jump, **keys)


@pytest.fixture(scope="module")
def usual(the_lab: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[SshAccess]:  # noqa: ARG001
    with host_in(Situation(), tmp_path_factory.mktemp("usual")) as access:
        yield access


@pytest.fixture(scope="module")
def plugin() -> Iterator[Plugin]:
    built = subprocess.run([PROJECT / "toolchain/build"], stdout=subprocess.PIPE, check=True, text=True).stdout
    with Plugin(Path(built.strip(), "pulumi-resource-command")) as running:
        yield running


def error_of_ssh(access: SshAccess, folder: Path) -> str:
    """Run the command that our advice prints, without its verbose output."""
    USER.write_private_key(folder / "id")
    (folder / "id").chmod(0o600)
    (folder / "known").write_text(f"* {public(HOST)}\n")
    (folder / "config").write_text(f"BatchMode yes\nIdentityFile {folder}/id\nUserKnownHostsFile {folder}/known\n")
    command = access.check_command.replace("ssh -v", f"ssh -F {folder}/config")
    done = subprocess.run(command, shell=True, capture_output=True, errors="replace", input="", timeout=60)  # noqa: S602
    return done.stdout + done.stderr if done.returncode else ""


def cluster_on(access: SshAccess) -> Desired:
    member = DesiredMember(name="m1", address="192.0.2.1", host=access, host_identity="")
    return Desired(cluster="c", stack="s", founder="p", members=(member,), known_cluster="1")


async def own_error(access: SshAccess) -> str:
    """Return the error of a script, and then the refusal of a run, with its advice."""
    desired = cluster_on(access)
    async with Connections(desired.members, desired.limits, patience=0) as hosts:
        try:
            await hosts.run("m1", Script("clock"))
        except UnreachableError as error:
            return f"{error}\n{refuse_unreachable(await observe(desired, hosts), desired).error()}"
    return ""


def error_of_plugin(access: SshAccess, plugin: Plugin) -> str:
    def connection(hop: SshAccess) -> dict:
        keys = {"hostKey": hop.host_key, "privateKey": hop.private_key.get_secret_value()}
        return {"host": hop.address, "port": hop.port, "user": hop.user, "dialErrorLimit": 1, **keys}

    route = connection(access) | ({"proxy": connection(access.jump)} if access.jump else {})
    inputs = {"connection": route, "create": root_shell_line(access.user, ()), "stdin": "true"}
    try:
        plugin.create("command:remote:Command", inputs)
    except Refused as error:
        return str(error)
    return ""


def compare(situation: Situation, access: SshAccess, plugin: Plugin, folder: Path) -> str:
    ours = asyncio.run(own_error(access))
    errors = [error_of_ssh(access, folder), ours, error_of_plugin(access, plugin)]
    if not situation.words:
        assert errors == ["", "", ""]
        return ours
    expected = [situation.words, situation.ours or situation.words, situation.of_plugin or situation.words]
    assert all(map(re.search, expected, errors, strict=True)), errors
    assert not re.search("fail2ban|lost|backup \\(|restore", ours), "a host that answers is not lost"
    assert access.check_command in ours
    return ours


@pytest.mark.parametrize("name", ON_THE_HOST)
def test_a_situation_on_the_host(name: str, usual: SshAccess, plugin: Plugin, tmp_path: Path) -> None:
    with host_in(ON_THE_HOST[name], tmp_path) as access:
        for route in (access, access.model_copy(update={"jump": usual})):
            assert "jump host" not in compare(ON_THE_HOST[name], route, plugin, tmp_path)


@pytest.mark.parametrize("name", ON_THE_JUMP_HOST)
def test_a_situation_on_the_jump_host(name: str, usual: SshAccess, plugin: Plugin, tmp_path: Path) -> None:
    with host_in(ON_THE_JUMP_HOST[name], tmp_path) as jump:
        error = compare(ON_THE_JUMP_HOST[name], usual.model_copy(update={"jump": jump}), plugin, tmp_path)
    assert not error or f"failed on the jump host {LOOPBACK}" in error


def test_a_closed_port_behind_a_jump_host_belongs_to_the_host(usual: SshAccess, plugin: Plugin, tmp_path: Path) -> None:
    with socket.socket() as closed:
        closed.bind((LOOPBACK, 0))
        access = usual.model_copy(update={"jump": usual, "port": closed.getsockname()[1]})
        ours = asyncio.run(own_error(access))
        errors = [error_of_ssh(access, tmp_path), ours, error_of_plugin(access, plugin)]
    assert all("Connection refused" in error for error in errors), errors
    assert ours.startswith("m1: the host is unreachable: the TCP connection failed: the jump host")


@pytest.mark.soak
@pytest.mark.parametrize("is_jump_host", [False, True])
def test_connections_that_sshd_drops_above_max_startups_raise_no_alarm(
    is_jump_host: bool, usual: SshAccess, tmp_path: Path
) -> None:
    """The server drops one in five. Chance makes this test fail once in 5,000 runs."""
    with host_in(Situation("MaxStartups 1:20:1000"), tmp_path) as busy, ExitStack() as idle:
        connection = idle.enter_context(socket.create_connection((LOOPBACK, busy.port)))
        assert connection.recv(4) == b"SSH-"
        access = usual.model_copy(update={"jump": busy}) if is_jump_host else busy
        assert [asyncio.run(own_error(access)) for _ in range(40)] == [""] * 40
    assert "MaxStartups" in (tmp_path / "log").read_text()
