"""Real SSH servers on loopback, with real shells, and the logins to them."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import asyncssh
from pydantic import SecretStr

from etcd_cluster.ssh.connections import Connections
from etcd_cluster.state.desired import DesiredLimits, DesiredMember, SshAccess
from tests.helpers.ssh_shell import serve

HOST, OTHER, USER = (asyncssh.generate_private_key("ssh-ed25519") for _ in range(3))

LOOPBACK = "127.0.0.1"


def private(key: asyncssh.SSHKey) -> SecretStr:
    return SecretStr(key.export_private_key().decode())


def public(key: asyncssh.SSHKey) -> str:
    return key.export_public_key().decode().strip()


class Forwarding(asyncssh.SSHServer):
    """A jump host, which opens connections for every user that can log in."""

    def connection_requested(self, *_: object) -> bool:
        return True


@asynccontextmanager
async def server(key: asyncssh.SSHKey) -> AsyncIterator[int]:
    """The port of a server with this host key that accepts the key USER."""
    listening = await asyncssh.listen(
        LOOPBACK,
        0,
        server_host_keys=[key],
        authorized_client_keys=asyncssh.import_authorized_keys(public(USER)),
        server_factory=Forwarding,
        process_factory=serve,
        encoding=None,
    )
    try:
        yield listening.get_port()
    finally:
        listening.close()
        await listening.wait_closed()


def access(port: int, host: asyncssh.SSHKey, key: SecretStr | None, jump: SshAccess | None = None) -> SshAccess:
    return SshAccess(address=LOOPBACK, port=port, user="root", host_key=public(host), private_key=key, jump=jump)


@asynccontextmanager
async def host() -> AsyncIterator[DesiredMember]:
    """A member with a reachable host."""
    authorized = asyncssh.import_authorized_keys(public(USER))
    server = await asyncssh.listen(
        LOOPBACK, 0, server_host_keys=[HOST], authorized_client_keys=authorized, process_factory=serve, encoding=None
    )
    try:
        yield target("m1", server.get_port())
    finally:
        server.close()
        await server.wait_closed()


def target(name: str, port: int) -> DesiredMember:
    key = private(USER)
    access = SshAccess(address=LOOPBACK, port=port, user="root", host_key=public(HOST), private_key=key)
    return DesiredMember(name=name, address="192.0.2.1", host=access, host_identity="x")


def run(name: str, *targets: DesiredMember, seconds: float = 20) -> Connections:
    return Connections(targets, DesiredLimits(), patience=0, run=name, turn=seconds)
