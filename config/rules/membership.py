"""Validation rules for the number of members, and for values that must be unique to each."""

from collections.abc import Iterator

from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.logins import Jump
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.partial import Draft, has_valid, valid_entries
from etcd_cluster.etcd.members import MOST_MEMBERS


def check_has_members(draft: Draft) -> Iterator[Violation]:
    """Check that at least one member is declared."""
    if draft.has_members and not draft.member_names:
        yield Violation(
            key="members",
            value=None,
            problem="has no members",
            fix="declare one, three, five or seven members",
        )


def check_odd_size(draft: Draft) -> Iterator[Violation]:
    """Check that the number of members is odd, unless `allow` contains `even_size`."""
    size = len(draft.member_names)
    if size and size % 2 == 0 and "even_size" not in draft.allow:
        survived = (size - 1) // 2
        yield Violation(
            key="members",
            value=f"{size} members",
            problem=f"survive {_failures(survived)}, the same as {size - 1}",
            fix=f"declare {size + 1} members, which survive {_failures(size // 2)}, "
            "or add even_size to the list `allow`",
        )


def check_not_too_many(draft: Draft) -> Iterator[Violation]:
    """Check that there are at most MOST_MEMBERS members, unless `allow` contains `many_members`."""
    size = len(draft.member_names)
    if size > MOST_MEMBERS and "many_members" not in draft.allow:
        yield Violation(
            key="members",
            value=f"{size} members",
            problem=f"make each write wait for {size // 2 + 1} members, "
            "and five members already survive two failures",
            fix=f"declare at most {MOST_MEMBERS} members, or add many_members to the list `allow`",
        )


def check_pause_after(draft: Draft) -> Iterator[Violation]:
    """Check that `pause_after` lets a change reach only a minority of members before it pauses."""
    size = len(draft.member_names)
    minority = (size - 1) // 2
    if not size or draft.pause_after <= minority:
        return
    fix = f"write {minority} or less, or remove pause_after" if minority else "remove pause_after"
    yield Violation(
        key="pause_after",
        value=format_value(draft.pause_after),
        problem=f"must be less than half of the number of members, {size}",
        fix=fix,
    )


def check_distinct_addresses(draft: Draft) -> Iterator[Violation]:
    """Check that no two members have the same address."""
    members = valid_entries(draft.members, "address")
    addresses = {name: str(member.address) for name, member in members.items()}
    yield from _check_distinct(addresses, "address")


def check_distinct_ssh_addresses(draft: Draft) -> Iterator[Violation]:
    """Check that no member's `ssh_address`, port and jump host or proxy equal another member's."""
    members = {name: member for name, member in draft.ssh_members.items() if ssh_login(member)}
    name_by_login: dict[object, str] = {}
    # Members with `ssh_address` come last, so that the error is reported on that key.
    for name in sorted(members, key=lambda name: members[name].ssh_address is not None):
        member = members[name]
        first = name_by_login.setdefault(ssh_login(member), name)
        if first != name and member.ssh_address:  # `check_distinct_addresses` compares the others
            yield Violation(
                key=key_path(("members", name, "ssh_address")),
                value=format_value(str(member.ssh_address)),
                problem=f"is also the address of {first} for SSH",
                fix=f"write the address of {name} for SSH, or remove ssh_address",
            )


def ssh_login(member: SshMember) -> tuple[str, int, Jump | str | None] | None:
    """Return the member's SSH address, port, and jump host or proxy, or None if one is invalid."""
    if not has_valid(member, "ssh_address", "port", "jump"):
        return None
    address_key = "ssh_address" if member.ssh_address else "address"
    route_key = "jump" if member.jump else "proxy_command"
    if not has_valid(member, address_key, route_key):
        return None
    return member.login_address, member.port, member.jump or member.proxy_command


def check_distinct_macs(draft: Draft) -> Iterator[Violation]:
    """Check that no two VMs have the same MAC address."""
    members = valid_entries(draft.vm_members, "mac")
    # Default MACs collide only if the IP addresses do, which another rule reports.
    with_address = valid_entries(members, "address")
    defaults = {one.mac_address: name for name, one in with_address.items() if not one.mac}
    written = {name: one.mac for name, one in members.items() if one.mac}
    yield from _check_distinct({name: mac for mac, name in defaults.items()} | written, "mac")


def check_distinct_host_keys(draft: Draft) -> Iterator[Violation]:
    """Check that no two members share a host key, which would mean the same host or a clone."""
    members = valid_entries(draft.ssh_members, "host_key")
    host_keys = {name: member.host_key for name, member in members.items()}
    yield from _check_distinct(host_keys, "host_key")


def _check_distinct(value_by_member: dict[str, str], field: str) -> Iterator[Violation]:
    first_with_value: dict[str, str] = {}
    for name, value in value_by_member.items():
        first = first_with_value.setdefault(value, name)
        if first != name:
            yield Violation(
                key=key_path(("members", name, field)),
                value=format_value(value),
                problem=f"is also the {field} of {first}",
                fix=f"write the {field} of {name}",
            )


def _failures(count: int) -> str:
    return {0: "no failure", 1: "1 failure"}.get(count, f"{count} failures")


RULES = (
    check_has_members,
    check_odd_size,
    check_not_too_many,
    check_pause_after,
    check_distinct_addresses,
    check_distinct_ssh_addresses,
    check_distinct_macs,
    check_distinct_host_keys,
)
