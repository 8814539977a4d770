"""Converts working SSH credentials to the configuration and secrets of a stack. Pure."""

from collections.abc import Mapping

from pydantic import SecretStr

from etcd_cluster.config.namespace import Place
from etcd_cluster.project.init.identities import LoginKey
from etcd_cluster.project.init.members import Keys
from etcd_cluster.ssh.openssh import Destination

# Maps each private key to its name in `ssh.private_keys`, or to None for `ssh.private_key`.
KeyNames = Mapping[SecretStr | None, str | None]
Secrets = Mapping[Place, SecretStr]  # by path below `ssh`


def key_choices(used: Mapping[Destination, LoginKey], names: KeyNames) -> dict[Destination, Keys]:
    """Return the `key` and `identity_file` settings that select the SSH key of each host.

    `names` contains the private keys that the stack already stores.
    """
    choices = {}
    for host, key in used.items():
        both = {"key": names.get(key.private_key), "identity_file": key.identity_file}
        choices[host] = {name: value for name, value in both.items() if value}
    return choices


def login_secrets(password: SecretStr | None, by_member: Mapping[str, SecretStr | None]) -> Secrets:
    """Return the sudo passwords, by their configuration path below `ssh`."""
    secrets: dict[Place, SecretStr | None] = {("sudo_password",): password}
    for member, own in by_member.items():
        secrets["sudo_passwords", member] = own if own != password else None
    return {place: secret for place, secret in secrets.items() if secret}


def with_secrets(config: Keys, secrets: Secrets) -> Keys:
    """Return `config` with the SSH secrets added in plain text, as a Pulumi program receives it."""
    ssh = dict(config.get("ssh", {}))
    for (*parents, key), secret in secrets.items():
        mapping = ssh.setdefault(parents[0], {}) if parents else ssh
        mapping[key] = secret.get_secret_value()
    return config | {"ssh": ssh}
