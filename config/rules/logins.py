"""Validation rules for SSH secrets, jump hosts and proxy commands."""

from collections.abc import Iterator

from etcd_cluster.config.client_hosts import ClientHostConfig
from etcd_cluster.config.errors import HIDDEN, Violation, format_value
from etcd_cluster.config.hosts import HypervisorSpec, SshMember
from etcd_cluster.config.logins import JumpHop, Ssh
from etcd_cluster.config.namespace import Place, key_path, set_secret_command
from etcd_cluster.config.partial import Draft, has_valid, valid_entries
from etcd_cluster.config.rules.access import check_usable_key

Routed = Ssh | HypervisorSpec | SshMember | ClientHostConfig


def _routes(draft: Draft) -> Iterator[tuple[Place, Routed]]:
    """Yield every configuration section that can have a jump host, with its key path."""
    if draft.ssh:
        yield ("ssh",), draft.ssh
    for name, hypervisor in draft.hypervisors.items():
        yield ("hypervisors", name), hypervisor
    for name, member in draft.members.items():
        if isinstance(member, SshMember):
            yield ("members", name), member
    for client_name, client in valid_entries(draft.clients, "hosts").items():
        for name, host in client.hosts.items():
            yield ("clients", client_name, "hosts", name), host


def _chains(draft: Draft, needed_key: str) -> Iterator[list[tuple[Place, Routed | JumpHop]]]:
    """Yield the SSH hops of each section that can set `jump`: its jump hosts, then itself.

    A section is skipped if its `jump` or its `needed_key` is invalid.
    """
    for place, host in _routes(draft):
        if not has_valid(host, "jump", needed_key):
            continue
        if jump := host.jump:
            via = [((*place, "jump", "via", index), hop) for index, hop in enumerate(jump.via)]
            yield [*via, ((*place, "jump"), jump), (place, host)]
        else:
            yield [(place, host)]


def check_one_way(draft: Draft) -> Iterator[Violation]:
    """Check that in a chain of SSH hops, only the first has a proxy command, which runs locally."""
    for chain in _chains(draft, "proxy_command"):
        for place, host in chain[1:]:
            if host.proxy_command:
                yield Violation(
                    key=key_path((*place, "proxy_command")),
                    value=None,
                    problem="has no effect, because a jump host makes this connection",
                    fix=f"move it to {key_path(chain[0][0])}, or remove one of the two",
                )


def check_key_names(draft: Draft) -> Iterator[Violation]:
    """Check that the `key` of each host and jump host names an entry of `ssh.private_keys`."""
    # Without a passphrase, Pulumi omits all of `ssh`. The connection then reports a missing key.
    if not has_valid(draft.ssh, "private_keys", "jump") or not draft.ssh.model_fields_set:
        return
    for chain in _chains(draft, "key"):
        for place, host in chain:
            if isinstance(host, Ssh | HypervisorSpec):
                continue
            if host.key and host.key not in draft.ssh.private_keys:
                command = set_secret_command("ssh", "private_keys", host.key)
                yield Violation(
                    key=key_path((*place, "key")),
                    value=format_value(host.key),
                    problem="is not a name in ssh.private_keys",
                    fix="correct the name, or add the SSH key",
                    commands=(f"{command} < KEYFILE",),
                )


def check_login_secrets(draft: Draft) -> Iterator[Violation]:
    """Check that `ssh.private_keys` are usable, and that they and sudo passwords are secrets."""
    if not has_valid(draft.ssh, "private_keys", "sudo_password", "sudo_passwords"):
        return
    commands = {}
    for name, secret in draft.ssh.private_keys.items():
        key = key_path(("ssh", "private_keys", name))
        commands[key] = f"{set_secret_command('ssh', 'private_keys', name)} < KEYFILE"
        yield from check_usable_key(key, secret, commands[key])
    passwords: list[Place] = [("ssh", "sudo_passwords", name) for name in draft.ssh.sudo_passwords]
    if draft.ssh.sudo_password:
        passwords.append(("ssh", "sudo_password"))
    commands |= {key_path(place): set_secret_command(*place) for place in passwords}
    if "ssh" in draft.secrets:
        return
    for key, command in commands.items():
        yield Violation(
            key=key,
            value=HIDDEN,
            problem="is not a secret: everyone who can read the stack's file can read it",
            fix="replace it on the hosts, and set the new one as a secret",
            commands=(command,),
        )


RULES = (check_one_way, check_key_names, check_login_secrets)
