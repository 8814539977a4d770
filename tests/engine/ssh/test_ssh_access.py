"""SSH access to existing hosts: jump hosts, agents, host keys, users and sudo."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.findings import has_finding
from tests.engine.helpers.members import only
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line


@pytest.fixture
def agent(machines: Machines, tmp_path: Path) -> Iterator[Path]:
    """The socket of an SSH agent with the key of the machines."""
    socket = tmp_path / "agent"
    process = subprocess.Popen(["ssh-agent", "-D", "-a", socket], stdout=subprocess.DEVNULL)
    while not socket.exists():
        assert process.poll() is None
    subprocess.run(["ssh-add", "-q", "-"], input=machines.key.encode(), env={"SSH_AUTH_SOCK": str(socket)}, check=True)
    yield socket
    process.terminate()
    process.wait()


def preview_text(stack: Stack) -> str:
    """The output of a preview in one line. The findings of the preflight are always wrapped."""
    return one_line(stack.run("preview").text)


def test_a_user_with_sudo_logs_in_through_a_jump_host_with_an_agent_key(
    machines: Machines, agent: Path, tmp_path: Path
) -> None:
    jump = {key: machines.machines[0][key] for key in ("address", "host_key")}
    config = machines.config("test", ssh={"jump": jump | {"user": "admin"}}) | only(machines, "m2", user="admin")
    # m2 accepts SSH connections only from the jump host.
    machines.run("m2", "nft add table ip way; nft add chain ip way in '{ type filter hook input priority 0; }'")
    only_through = f"tcp dport 22 ip saddr != {jump['address']} ct state new drop"
    machines.run("m2", f"nft add rule ip way in {only_through}")
    stack = Stack(f"{machines.name}-agent", tmp_path, config, agent=agent)
    try:
        stack.up()
        assert stack.outputs()["cluster_id"]
        stack.pulumi("preview", "--expect-no-changes")
    finally:
        stack.remove()


def test_a_wrong_host_key_is_reported_as_a_possible_attack(machines: Machines, stack: Stack) -> None:
    other = machines.machines[0]["host_key"]
    stack.configure(only(machines, "m3", host_key=other) | {"limits": {"connect": "5s"}})
    assert "another machine answers in its place, which may be an attack" in preview_text(stack)
    assert has_finding(stack.failed_up(), "m3", "ssh", "error", "which may be an attack")
    assert machines.attempt("m3", "ls /opt/etcd").returncode != 0
    stack.pulumi("destroy", "--yes", "--skip-preview")


@pytest.mark.soak
def test_an_unknown_user_is_reported(machines: Machines, stack: Stack) -> None:
    stack.configure(only(machines, "m3", user="nobody-here") | {"limits": {"connect": "5s"}})
    assert "the host rejects the SSH user or key" in preview_text(stack)
    assert has_finding(stack.failed_up(), "m3", "ssh", "error", "the host rejects the SSH user or key")
    stack.configure(only(machines, "m3"))
    stack.up()


@pytest.mark.soak
def test_a_user_without_sudo_is_reported(machines: Machines, stack: Stack) -> None:
    lab("machines", "wipe", "--set", machines.name, "m3")
    machines.run("m3", "useradd -m plain; cp -r /root/.ssh /home/plain/; chown -R plain /home/plain/.ssh")
    stack.configure(only(machines, "m3", user="plain"))
    assert "the user plain cannot use sudo without a password" in preview_text(stack)
    assert has_finding(stack.failed_up(), "m3", "ssh", "error", "the user plain cannot use sudo without a password")
    assert machines.attempt("m3", "ls /opt/etcd").returncode != 0
    machines.run("m3", "echo 'plain ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/plain")
    stack.up()
