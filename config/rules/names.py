"""Validation rules for member names, which are also host names."""

import re
from collections.abc import Iterator

from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.partial import Draft, valid_entries
from etcd_cluster.config.types import LABEL, LABEL_FORM

PART = "[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?"
# A name must contain a letter, because digits and dots alone would be an IP address.
# It has at most 58 characters, because "-tools" is added, and a common name has at most 64.
HOST_NAME = rf"(?=.{{1,58}}$)(?=.*[A-Za-z]){PART}(\.{PART})*"
HOST_NAME_FORM = "at most 58 letters, digits, hyphens and dots"
IN_ETC_HOSTS = {
    "localhost",
    "localhost.localdomain",
    "ip6-localhost",
    "ip6-loopback",
    "ip6-allnodes",
    "ip6-allrouters",
}


def is_member_name(name: str) -> bool:
    """Return whether this is a valid name for a member on an existing host."""
    return bool(re.fullmatch(HOST_NAME, name)) and name.lower() not in {*IN_ETC_HOSTS, "default"}


def check_valid_names(draft: Draft) -> Iterator[Violation]:
    """Check that each member name is a valid host name or, for a VM, a short lower-case name.

    An existing host keeps its host name. A VM's name is also part of its volume names.
    """
    for name in draft.member_names:
        if name in draft.vm_members:
            yield from _check_name(name, "a VM", LABEL, LABEL_FORM)
        else:
            yield from _check_name(name, "a host", HOST_NAME, HOST_NAME_FORM)


def _check_name(name: str, machine: str, pattern: str, form: str) -> Iterator[Violation]:
    if re.fullmatch(pattern, name) is None:
        yield Violation(
            key=key_path(("members", name)),
            value=format_value(name),
            problem=f"is not a valid name for {machine}",
            fix=f"write {form}",
        )


def check_reserved_names(draft: Draft) -> Iterator[Violation]:
    """Check that no member has a name that etcd or /etc/hosts reserves."""
    for name in draft.member_names:
        if name.lower() == "default":
            yield _name_violation(
                name,
                "is the name that etcd gives to a member without a name, "
                "so two members could be mixed up",
            )
        elif name.lower() in IN_ETC_HOSTS:
            problem = "already has another meaning in /etc/hosts on every host"
            yield _name_violation(name, problem)


def check_distinct_names(draft: Draft) -> Iterator[Violation]:
    """Check that no two member names differ only in case, which host names ignore."""
    first_spellings: dict[str, str] = {}
    for name in draft.member_names:
        first = first_spellings.setdefault(name.lower(), name)
        if first != name:
            problem = f"is the same host name as {first}: host names are not case-sensitive"
            yield _name_violation(name, problem)


def check_endpoint_names(draft: Draft) -> Iterator[Violation]:
    """Check that each `endpoint_name` belongs to only one member.

    A member's endpoint is removed from the clients before the member leaves, so it cannot be
    shared.
    """
    owners = {name.lower(): name for name in draft.member_names}
    for name, member in valid_entries(draft.members, "endpoint_name").items():
        if member.endpoint_name and owners.setdefault(member.endpoint_name, name) != name:
            yield Violation(
                key=key_path(("members", name, "endpoint_name")),
                value=format_value(member.endpoint_name),
                problem=f"is also a name of {owners[member.endpoint_name]}",
                fix=f"write a name of {name} alone. "
                "A name for all members belongs in certificates.names",
            )


def _name_violation(name: str, problem: str) -> Violation:
    key = key_path(("members", name))
    return Violation(key=key, value=None, problem=problem, fix="give the member another name")


RULES = (check_valid_names, check_reserved_names, check_distinct_names, check_endpoint_names)
