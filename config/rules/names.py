"""The names of members, which are host names."""

import re
from collections.abc import Iterator

from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.partial import Draft
from etcd_cluster.config.schema_walk import key_path
from etcd_cluster.config.types import LABEL, LABEL_WORDS

PART = "[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?"
HOST_NAME = (
    rf"(?=.{{1,58}}$)(?=.*[A-Za-z]){PART}(\.{PART})*"  # only digits and dots would be an address
)
HOST_NAME_WORDS = "at most 58 letters, digits, hyphens and dots"  # "-tools" is added, and a common name has at most 64
RESERVED = {
    "default": "is the name that etcd gives to a member without a name, so two members could be mixed up",
    **dict.fromkeys(
        (
            "localhost",
            "localhost.localdomain",
            "ip6-localhost",
            "ip6-loopback",
            "ip6-allnodes",
            "ip6-allrouters",
        ),
        "already has another meaning in /etc/hosts on every host",
    ),
}


def valid_names(draft: Draft) -> Iterator[Violation]:
    """An existing host keeps its host name. The name of a VM is also part of the names of its volumes."""
    for name in draft.member_names:
        of_vm = name in draft.vm_members
        if re.fullmatch(LABEL if of_vm else HOST_NAME, name) is None:
            yield Violation(
                key=key_path(("members", name)),
                value=format_value(name),
                problem=f"is not a valid name for {'a VM' if of_vm else 'a host'}",
                fix=f"write {LABEL_WORDS if of_vm else HOST_NAME_WORDS}",
            )


def reserved_name(draft: Draft) -> Iterator[Violation]:
    """A name must not have another meaning for etcd or for the hosts."""
    for name in draft.member_names:
        if problem := RESERVED.get(name.lower()):
            yield Violation(
                key=key_path(("members", name)),
                value=None,
                problem=problem,
                fix="give the member another name",
            )


def names_that_differ_only_in_case(draft: Draft) -> Iterator[Violation]:
    """Upper and lower case are the same in host names."""
    first: dict[str, str] = {}
    for name in draft.member_names:
        if name.lower() in first:
            yield Violation(
                key=key_path(("members", name)),
                value=None,
                problem=f"is the same host name as {first[name.lower()]}: upper and lower case are no difference",
                fix="give the member another name",
            )
        first.setdefault(name.lower(), name)


RULES = (valid_names, reserved_name, names_that_differ_only_in_case)
