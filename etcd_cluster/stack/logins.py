"""Updates the SSH settings of recorded members from the current configuration.

If a cluster is configured by arguments in a program, the state has the newest available values. The
configuration schema is slow to import, so this module does not import it at load time.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING

from pydantic import SecretStr

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.routes import Hop, host_route, jump_route
from etcd_cluster.state.desired import Desired, DesiredMember, SshAccess
from etcd_cluster.state.subject import is_in_program

if TYPE_CHECKING:
    from etcd_cluster.config.client_hosts import ClientHostConfig
    from etcd_cluster.config.hosts import SshMember
    from etcd_cluster.config.logins import Ssh
    from etcd_cluster.config.spec import ClusterSpec


def read_current_spec(desired: Desired) -> ClusterSpec | None:
    """Return the configuration in the stack file, or None if it does not describe this cluster."""
    if is_in_program(desired):
        return None
    from etcd_cluster.stack.current_config import read_spec  # noqa: PLC0415

    return read_spec(desired.stack, desired.cluster)


def with_recorded_login(member: DesiredMember, records: Sequence[DesiredMember]) -> DesiredMember:
    """Return the member with the newest recorded SSH settings. `records` is sorted oldest first.

    The record of a member that was removed from the Pulumi program is never updated again, so its
    credentials may be outdated. Existing hosts share their SSH keys and sudo password, so these are
    taken from the newest record of any member that uses them.
    """
    if member.data_volume or not records:
        return member
    login = member.host
    for record in records:
        if record.name == member.name and record.host.host_key == login.host_key:
            login = record.host
    keys = {hop.key_name: hop.private_key for one in records for hop in one.host.with_jump_hosts}
    login = _with_keys(login, keys)
    for record in records:
        if (record.host.user, record.host.password_name) == (login.user, login.password_name):
            login = copy_with(login, sudo_password=record.host.sudo_password)
    return copy_with(member, host=login)


def _with_keys(login: SshAccess, keys: Mapping[str | None, SecretStr | None]) -> SshAccess:
    """Return the SSH settings with private keys replaced by name, also for jump hosts."""
    jump = login.jump and _with_keys(login.jump, keys)
    key = keys.get(login.key_name, login.private_key)
    return copy_with(login, private_key=key, jump=jump)


def with_configured_host_key(member: DesiredMember, spec: ClusterSpec) -> DesiredMember:
    """Return the member with the SSH host key from `spec`, unless it is a VM, removed or moved.

    The recorded key may be outdated: if a host was reinstalled while the cluster has no quorum,
    `pulumi up` is refused before it records the new key.
    """
    declared = spec.members.get(member.name)
    if member.data_volume or declared is None or declared.kind != "ssh":
        return member
    if str(declared.address) != str(member.address):
        return member
    login = copy_with(member.host, host_key=declared.host_key)
    return copy_with(member, host=login)


def with_configured_logins(
    members: Iterable[DesiredMember], spec: ClusterSpec, replaced: Collection[str]
) -> list[DesiredMember]:
    """Return the members with their configured SSH settings.

    Members in `replaced` keep their recorded host key, because it belongs to their old machine.
    """
    current = []
    for recorded in members:
        member = recorded if recorded.name in replaced else with_configured_host_key(recorded, spec)
        current.append(copy_with(member, host=configured_login(member, spec)))
    return current


def configured_login(member: DesiredMember, spec: ClusterSpec) -> SshAccess:
    """Return the SSH settings for a member's host according to the configuration.

    A member that is no longer configured keeps its recorded user and port. For a VM, only the jump
    host or proxy command is updated, because Pulumi creates its SSH key.
    """
    login = member.host
    if member.data_volume:
        return _with_route_of_vm(member, spec)
    declared = spec.members.get(member.name)
    if declared is not None and declared.kind == "ssh" and declared.host_key == login.host_key:
        return host_access(spec.configuration.ssh, member.name, declared, declared.login_address)
    return removed_host_access(spec.configuration.ssh, member.name, login)


def _with_route_of_vm(member: DesiredMember, spec: ClusterSpec) -> SshAccess:
    """Return the VM's SSH settings with its hypervisor's configured jump host or proxy command."""
    declared = spec.vm_members.get(member.name)
    if declared is None or str(declared.address) != str(member.address):
        return member.host
    hypervisor = spec.hypervisors[declared.hypervisor]
    route = jump_route(spec.configuration.ssh, hypervisor.jump)
    jump = _access(route) if route else None
    return copy_with(member.host, jump=jump, proxy_command=hypervisor.proxy_command)


def removed_host_access(ssh: Ssh, name: str, recorded: SshAccess) -> SshAccess:
    """Return the SSH settings for a host that is no longer configured, using the `ssh` defaults."""
    identity_file = recorded.identity_file or ssh.identity_file
    access = copy_with(recorded, agent=ssh.agent, identity_file=identity_file)
    # The host's own password may have been removed from the configuration with it.
    if name in ssh.sudo_passwords or (ssh.sudo_password and not recorded.password_name):
        access = copy_with(access, sudo_password=ssh.password_of(name, recorded.user))
    if (ssh.jump or ssh.proxy_command) and not recorded.has_own_proxy:
        route = jump_route(ssh, ssh.jump)
        jump = _access(route) if route else None
        access = copy_with(access, jump=jump, proxy_command=ssh.proxy_command)
    keys = {None: ssh.private_key} | ssh.private_keys
    return _with_keys(access, keys)


def host_access(ssh: Ssh, name: str, host: SshMember | ClientHostConfig, address: str) -> SshAccess:
    """Return the SSH settings for a configured host."""
    return _access(host_route(ssh, name, host, address))


def _access(hop: Hop) -> SshAccess:
    return SshAccess.model_validate(asdict(hop))
