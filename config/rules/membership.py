"""The members: their number, and values that each member needs for itself."""

from collections import defaultdict
from collections.abc import Iterator

from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.partial import Draft
from etcd_cluster.config.schema_walk import key_path

MANY = 7  # recommended by etcd: more members make every write slower, and five already survive two failures


def no_members(draft: Draft) -> Iterator[Violation]:
    """A cluster needs a member."""
    if draft.has_members and not draft.member_names:
        yield Violation(
            key="members",
            value=None,
            problem="has no members",
            fix="declare one, three or five members",
        )


def even_cluster_size(draft: Draft) -> Iterator[Violation]:
    """An even number of members survives no more failures than one member less."""
    size = len(draft.member_names)
    if size and size % 2 == 0 and "even_size" not in draft.allow:
        survived = (size - 1) // 2
        yield Violation(
            key="members",
            value=f"{size} members",
            problem=f"survive {_failures(survived)}, the same as {size - 1}",
            fix=f"declare {size + 1} members, which survive {_failures(size // 2)}, or add even_size to the list "
            "`allow`",
        )


def many_members(draft: Draft) -> Iterator[Violation]:
    """Every write waits for a majority."""
    size = len(draft.member_names)
    if size > MANY and "many_members" not in draft.allow:
        yield Violation(
            key="members",
            value=f"{size} members",
            problem=f"make each write wait for {size // 2 + 1} members, and five members already survive two failures",
            fix=f"declare at most {MANY} members, or add many_members to the list `allow`",
        )


def pause_among_few(draft: Draft) -> Iterator[Violation]:
    """The pause is for a trial of the change, which only a minority of the members runs."""
    size, asked = len(draft.member_names), draft.pause_after
    most = (size - 1) // 2
    if size and asked > most:
        yield Violation(
            key="pause_after",
            value=format_value(asked),
            problem=f"must be less than half of the number of members, {size}",
            fix=f"write {most} or less, or remove pause_after" if most else "remove pause_after",
        )


def duplicate_addresses(draft: Draft) -> Iterator[Violation]:
    """Each address belongs to one member."""
    yield from _shared({name: str(one.address) for name, one in draft.members.items()}, "address")


def duplicate_ssh_addresses(draft: Draft) -> Iterator[Violation]:
    """Each host has its own address for SSH. With another port or jump host, the same address can be another host."""
    existing = [(name, one) for name, one in draft.members.items() if isinstance(one, SshMember)]
    taken: dict[object, str] = {}
    for name, one in sorted(existing, key=lambda named: named[1].ssh_address is not None):
        first = taken.setdefault((one.login_address, one.port, one.jump), name)
        if first != name and one.ssh_address:  # `duplicate_addresses` compares the others
            yield Violation(
                key=key_path(("members", name, "ssh_address")),
                value=format_value(str(one.ssh_address)),
                problem=f"is also the address of {first} for SSH",
                fix=f"write the address of {name} for SSH, or remove ssh_address",
            )


def duplicate_macs(draft: Draft) -> Iterator[Violation]:
    """Each MAC address belongs to one member."""
    yield from _shared({name: one.mac for name, one in draft.vm_members.items()}, "mac")


def duplicate_host_keys(draft: Draft) -> Iterator[Violation]:
    """Two hosts with the same key are one host, or one is a copy of the other."""
    existing = {
        name: one.host_key for name, one in draft.members.items() if isinstance(one, SshMember)
    }
    yield from _shared(existing, "host_key")


def _shared(values: dict[str, str], field: str) -> Iterator[Violation]:
    holders: dict[str, list[str]] = defaultdict(list)
    for name, value in values.items():
        holders[value].append(name)
    for value, names in holders.items():
        for name in names[1:]:
            yield Violation(
                key=key_path(("members", name, field)),
                value=format_value(value),
                problem=f"is also the {field} of {names[0]}",
                fix=f"write the {field} of {name}",
            )


def _failures(count: int) -> str:
    return {0: "no failure", 1: "1 failure"}.get(count, f"{count} failures")


RULES = (
    no_members,
    even_cluster_size,
    many_members,
    pause_among_few,
    duplicate_addresses,
    duplicate_ssh_addresses,
    duplicate_macs,
    duplicate_host_keys,
)
