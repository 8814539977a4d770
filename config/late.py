"""Late values: arguments that are Outputs of other resources, and unknown in a first preview."""

import base64
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from pydantic import BaseModel

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.hosts import LibvirtMember, SshMember
from etcd_cluster.config.namespace import Place
from etcd_cluster.config.parse import ALWAYS_HIDDEN, parse
from etcd_cluster.config.rules.network import PLACEHOLDERS
from etcd_cluster.config.spec import ClusterSpec

# These keys may be Outputs, because none of them determines which resources exist.
MEMBER_KEYS = ("address", "ssh_address", "host_key", "machine_id")
LOGIN_KEYS = ("address", "host_key")  # the same for jump hosts and client hosts
SECRET_PLACES = (
    ("ssh", "private_key"),
    ("ssh", "sudo_password"),
    ("backup", "credentials"),
    ("backup", "password"),
)
LATE_ARGUMENTS = (
    "the address, ssh_address, host_key and machine_id of a member of kind ssh, "
    "the address and host_key of a jump host or of the host of a client, ssh.private_key, "
    "ssh.sudo_password, each of ssh.private_keys and ssh.sudo_passwords, "
    "the password of a client, and the credentials, password and host_key of backup"
)
ED25519_HEADER = b"\0\0\0\x0bssh-ed25519\0\0\0\x20"


class LateValue:
    """A marker in a ClusterSpec for a value that is not known yet."""

    def __str__(self) -> str:
        """Raise TypeError, so that this placeholder for an Output is never used as a real value."""
        raise TypeError("this value is an Output: read it with LateSpec.value")


def is_new_machine(member: LibvirtMember | SshMember) -> bool:
    """Return whether the member's machine may be new: it is a VM, or an Output describes it."""
    if isinstance(member, LibvirtMember):
        return True
    return any(isinstance(getattr(member, key), LateValue) for key in MEMBER_KEYS)


def may_be_late(place: Place, arguments: Mapping[str, Any]) -> bool:
    """Return whether the component argument at this key path may be a Pulumi Output."""
    match place:
        case ("members", name, key):
            return key in MEMBER_KEYS and not _is_vm(arguments["members"][name])
        case ("members", _, "jump", key) | ("ssh", "jump", key):
            return key in LOGIN_KEYS
        case ("clients", _, "hosts", _, key) | ("clients", _, "hosts", _, "jump", key):
            return key in LOGIN_KEYS
        case _:
            return is_secret_place(place) or place == ("backup", "host_key")


def is_secret_place(place: Place) -> bool:
    """Return whether the value at this key path is always a secret."""
    match place:
        case ("clients", _, "password") | ("ssh", "private_keys" | "sudo_passwords", _):
            return True
        case _:
            return place in SECRET_PLACES


def _is_vm(member: Mapping[str, object]) -> bool:
    kind = member.get("kind")
    return isinstance(kind, str) and kind.strip().lower() == "libvirt"


def parse_arguments(
    title: str,
    arguments: Mapping[str, Any],
    known: Mapping[Place, object],
    unknown: Collection[Place],
    secrets: Collection[str] = (),
) -> ClusterSpec:
    """Parse a component's arguments into a ClusterSpec, or raise InvalidConfigError.

    `known` contains the resolved values of Pulumi Outputs, by key path. Each path in `unknown` gets
    a dummy value during validation, and a LateValue in the result.
    """
    for place, value in known.items():
        arguments = _with_value(arguments, place, value)
    for number, place in enumerate(unknown, 1):
        arguments = _with_value(arguments, place, _stand_in(place, number, arguments))
    if _has_client_password(arguments.get("clients")):
        secrets = {*secrets, "clients"}
    try:
        spec = parse(arguments, arguments_of=title, secrets={*ALWAYS_HIDDEN, *secrets})
    except InvalidConfigError as error:
        # `pulumi config` cannot change an argument.
        violations = [replace(one, commands=()) for one in error.violations]
        raise InvalidConfigError(title, violations) from None
    for place in unknown:
        if hasattr(spec, str(place[0])):  # the spec repeats only some sections
            spec = _with_value(spec, place, LateValue())
        spec = _with_value(spec, ("configuration", *place), LateValue())
    return spec


def _has_client_password(clients: object) -> bool:
    entries = clients.values() if isinstance(clients, Mapping) else ()
    return any(isinstance(entry, Mapping) and "password" in entry for entry in entries)


def _stand_in(place: Place, number: int, arguments: Mapping[str, Any]) -> str:
    """Return a valid, unique dummy value for an argument that is not known yet."""
    match place[-1]:
        case "address" | "ssh_address":
            return str(PLACEHOLDERS[number])
        case "host_key":
            key = ED25519_HEADER + number.to_bytes(32, "big")
            return f"ssh-ed25519 {base64.b64encode(key).decode()}"
        case "credentials" if str(arguments["backup"].get("store")).strip().startswith("s3:"):
            return "ID:SECRET"
        case "password" if place[0] == "clients":
            return f"stand-in-{number}"
        case _:
            return f"-----BEGIN STAND-IN {number}-----"


def _with_value(whole: Any, place: Place, value: object) -> Any:  # noqa: ANN401  any type
    """Return a copy of a mapping, model or dataclass with `value` set at this key path."""
    if not place:
        return value
    key = str(place[0])
    if isinstance(whole, Mapping):
        return {**whole, key: _with_value(whole[key], place[1:], value)}
    changed = {key: _with_value(getattr(whole, key), place[1:], value)}
    if isinstance(whole, BaseModel):
        return copy_with(whole, **changed)
    return replace(whole, **changed)
