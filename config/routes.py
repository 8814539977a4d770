"""Resolves the SSH route to a configured host: jump hosts, private keys and sudo password. Pure.

Commands use the resolved values directly. The Pulumi program looks each one up among its Outputs,
by key path.
"""

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from pydantic import SecretStr

from etcd_cluster.config.addresses import Address

if TYPE_CHECKING:  # slow to import
    from etcd_cluster.config.client_hosts import ClientHostConfig
    from etcd_cluster.config.hosts import SshMember
    from etcd_cluster.config.logins import Jump, JumpHop, Ssh
    from etcd_cluster.config.namespace import Place


@dataclass(frozen=True, kw_only=True)
class Hop:
    """The SSH connection to one host or jump host. The fields match those of `SshAccess`."""

    address: str
    port: int
    user: str
    host_key: str
    private_key: SecretStr | None
    jump: Hop | None
    key_name: str | None
    identity_file: str | None
    agent: str | None
    proxy_command: str | None
    has_own_proxy: bool = False
    sudo_password: SecretStr | None = None
    password_name: str | None = None

    @property
    def key_place(self) -> Place:
        """The configuration key path that `private_key` comes from."""
        return ("ssh", "private_keys", self.key_name) if self.key_name else ("ssh", "private_key")

    @property
    def password_place(self) -> Place:
        """The configuration key path that `sudo_password` comes from."""
        if self.password_name:
            return ("ssh", "sudo_passwords", self.password_name)
        return ("ssh", "sudo_password")


def host_route(ssh: Ssh, name: str, host: SshMember | ClientHostConfig, address: str) -> Hop:
    """Return the SSH connection to the named host, including its jump hosts."""
    route = ssh.route_of(host)
    return replace(
        _hop(ssh, host, address, jump_route(ssh, route.jump)),
        proxy_command=route.proxy_command,
        has_own_proxy=bool(host.proxy_command),
        sudo_password=ssh.password_of(name, host.user),
        password_name=name if name in ssh.sudo_passwords else None,
    )


def jump_route(ssh: Ssh, jump: Jump | None) -> Hop | None:
    """Return the SSH connection to `jump` through the jump hosts before it. None stays None."""
    route = None
    for hop in jump.hops if jump else ():
        # In a Pulumi program, the address may be a LateValue, which must not be passed to str().
        address = str(hop.address) if isinstance(hop.address, Address) else hop.address
        route = _hop(ssh, hop, address, route)
    return route


def _hop(
    ssh: Ssh, hop: SshMember | ClientHostConfig | JumpHop, address: str, jump: Hop | None
) -> Hop:
    return Hop(
        address=address,
        port=hop.port,
        user=hop.user,
        host_key=hop.host_key or "",
        private_key=ssh.key_of(hop.key),
        jump=jump,
        key_name=hop.key,
        identity_file=hop.identity_file or ssh.identity_file,
        agent=ssh.agent,
        proxy_command=hop.proxy_command,
    )
