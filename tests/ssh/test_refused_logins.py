"""A refused login is not repeated until the host blocks this machine, and a host that blocks it is not called gone."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass

import asyncssh
import pytest

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.advice.failure import Failure
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.cluster import observe
from etcd_cluster.ssh.attempts import DROPS, Attempts
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.errors import SshError, Stage
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits, DesiredMember, SshAccess
from etcd_cluster.state.unreachable import has_only_lost_hosts
from etcd_cluster.workflows.members.vacate import uninstall_etcd
from tests.helpers.desired_states import desired
from tests.helpers.ssh_shell import serve
from tests.ssh.servers import HOST, LOOPBACK, USER, private, public, target

SCRIPT = Script("etcdctl", {"LOCK": "/nowhere/lock", "ARGUMENTS": "x", "ENDPOINT": "y"})  # fails after the login
PENALTY, ACTIVE = 5, 15  # seconds, of sshd: for each refused login, and the sum from which it closes connections


@dataclass
class Sshd:
    """Accepts the key from a number of connections on. It closes other connections, except the first ones."""

    accepts_from: int = 99
    refuses: int = 1
    connections: int = 0

    def server(self) -> asyncssh.SSHServer:
        sshd = self
        sshd.connections += 1
        turn = sshd.connections

        class Server(asyncssh.SSHServer):
            def connection_made(self, conn: asyncssh.SSHServerConnection) -> None:
                if sshd.refuses < turn < sshd.accepts_from:
                    conn.abort()

            def public_key_auth_supported(self) -> bool:
                return True

            def validate_public_key(self, *_: object) -> bool:
                return turn >= sshd.accepts_from

        return Server()


def ask(sshd: Sshd, use: Callable[[Connections], object], *, patience: float = 0, is_vm: bool = False) -> None:
    async def run() -> None:
        async with await asyncssh.listen(
            LOOPBACK, 0, server_host_keys=[HOST], server_factory=sshd.server, process_factory=serve, encoding=None
        ) as listening:
            access = SshAccess(
                address=LOOPBACK,
                port=listening.get_port(),
                user="root",
                host_key=public(HOST),
                private_key=private(USER),
            )
            member = DesiredMember(name="m1", address="192.0.2.1", host=access, host_identity="x", data_volume=is_vm)
            async with Connections((member,), DesiredLimits(), patience=patience) as hosts:
                await use(hosts)  # type: ignore[misc]

    asyncio.run(run())


def fails(error: type[Exception], message: str, times: int = 1) -> Callable[[Connections], object]:
    async def use(hosts: Connections) -> None:
        for _ in range(times):
            with pytest.raises(error, match=message):
                await hosts.run("m1", SCRIPT)

    return use


def test_an_existing_host_that_refuses_the_login_is_asked_only_once() -> None:
    sshd = Sshd()
    ask(sshd, fails(UnreachableError, "the host rejects the SSH user or key", times=3), patience=15)
    assert sshd.connections == 1


@pytest.mark.slow
def test_a_new_vm_may_refuse_the_login_until_cloud_init_has_run() -> None:
    ask(Sshd(accepts_from=2), fails(ScriptError, "exit code"), patience=5, is_vm=True)


@pytest.mark.slow
def test_the_first_refusal_stays_the_reason_when_the_host_closes_later_connections() -> None:
    sshd = Sshd()
    ask(sshd, fails(UnreachableError, "the SSH login failed: the host rejects"), patience=1.5, is_vm=True)
    assert sshd.connections == 2


def test_etcd_is_not_left_on_a_host_that_closes_connections() -> None:
    async def use(hosts: Connections) -> None:
        await uninstall_etcd("m1", desired(1), hosts)

    with pytest.raises(UnreachableError, match=r"the host closed the connection\nThen run the command"):
        ask(Sshd(refuses=0), use)


def test_logins_to_a_vm_never_add_up_to_a_penalty_of_sshd() -> None:
    attempts, now, expires = Attempts(is_vm=True), 0.0, 0.0
    for _ in range(20):
        attempts.add(SshError(Failure("m1", Stage.LOGIN), refused=True))
        expires = max(now, expires) + PENALTY
        assert expires - now < ACTIVE
        now += attempts.pause


def test_attempts_become_rare_enough_for_ufw_limit() -> None:
    attempts, made = Attempts(is_vm=False), [0.0]
    for _ in range(20):
        attempts.add(SshError(Failure("m1", Stage.CONNECTION)))
        made.append(made[-1] + attempts.pause)
    assert len([moment for moment in made if made[-1] - moment <= 30]) <= 5


def test_connections_that_a_busy_sshd_drops_are_repeated_but_not_for_ever() -> None:
    ask(Sshd(refuses=0, accepts_from=DROPS), fails(ScriptError, "exit code"))
    sshd = Sshd(refuses=0)
    ask(sshd, fails(UnreachableError, "the host closed the connection", times=3))
    assert sshd.connections == DROPS


def test_hosts_behind_a_jump_host_that_closes_connections_are_not_given_up() -> None:
    async def run() -> None:
        async with await asyncio.start_server(lambda _, writer: writer.close(), LOOPBACK, 0) as closing:
            jump = target("jump", closing.sockets[0].getsockname()[1]).host
            [member] = desired(1).members
            behind = copy_with(member, host=copy_with(target("m1", 1).host, jump=jump))
            cluster = copy_with(desired(1), members=(behind,))
            async with Connections(cluster.members, cluster.limits, patience=0) as hosts:
                seen = await observe(cluster, hosts)
        assert seen.unreachable_text.startswith(f"m1: the SSH handshake failed on the jump host {LOOPBACK}")
        assert not has_only_lost_hosts(seen)

    asyncio.run(run())
