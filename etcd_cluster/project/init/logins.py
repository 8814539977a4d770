"""Converts working SSH credentials to the configuration and secrets of a stack. Pure."""

import re
from collections.abc import Mapping

from pydantic import SecretStr

from etcd_cluster.config.namespace import Place
from etcd_cluster.config.types import LABEL
from etcd_cluster.project.init.identities import LoginKey
from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.openssh import Destination

# Maps each private key to its name in `ssh.private_keys`, or to None for `ssh.private_key`.
KeyNames = Mapping[SecretStr | None, str | None]
Secrets = Mapping[Place, SecretStr]  # by path below `ssh`


def key_names(used: Mapping[Destination, LoginKey]) -> KeyNames:
    """Map each private key to a name for `ssh.private_keys`, or to None if it is the default.

    The first host's key is the default, unless some host works without a stored key.
    """
    secrets = [key.private_key for key in used.values()]
    names: dict[SecretStr | None, str | None] = {None if None in secrets else secrets[0]: None}
    for host, key in used.items():
        is_usable = re.fullmatch(LABEL, host.alias) and not host.alias.startswith("key-")
        is_free = is_usable and host.alias not in names.values()
        names.setdefault(key.private_key, host.alias if is_free else f"key-{len(names)}")
    return names


def key_choices(used: Mapping[Destination, LoginKey], names: KeyNames) -> dict[Destination, Keys]:
    """Return the `key` and `identity_file` settings that select the SSH key of each host."""
    choices = {}
    for host, key in used.items():
        both = {"key": names.get(key.private_key), "identity_file": key.identity_file}
        choices[host] = {name: value for name, value in both.items() if value}
    return choices


def login_secrets(
    names: KeyNames, password: SecretStr | None, by_member: Mapping[str, SecretStr | None]
) -> Secrets:
    """Return the SSH private keys and sudo passwords, by their configuration path below `ssh`."""
    secrets: dict[Place, SecretStr | None] = {("sudo_password",): password}
    for key, name in names.items():
        secrets[("private_keys", name) if name else ("private_key",)] = key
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
