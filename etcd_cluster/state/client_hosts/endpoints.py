"""Decides when a client's endpoints use the DNS names of members. Pure.

Plans identify a member by its client URL, which contains its address and works with every
certificate. A client gets the DNS name instead only while the member's certificate includes it.
"""

from collections.abc import Collection, Iterable

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.members import url
from etcd_cluster.state.desired import WITH_FORMER, Desired, DesiredMember
from etcd_cluster.state.observed import Entry, Observation


def host_in(endpoint: str) -> str:
    """Return the host name or address of an endpoint, tolerating malformed text."""
    return endpoint.removeprefix("https://").rpartition(":")[0].strip("[]").lower()


def has_name(names: Collection[str], name: str) -> bool:
    """Return whether a certificate for `names` is valid for `name`, including by wildcard."""
    return name in names or f"*.{name.partition('.')[2]}" in names


def named_endpoints(
    urls: Iterable[str],
    known: Collection[str],
    observation: Observation,
    desired: Desired,
    *,
    adds_names: bool = True,
) -> tuple[str, ...]:
    """Return `urls` with members' addresses replaced by DNS names that their certificates cover.

    `known` lists the endpoints that the client uses now. If `adds_names` is false, a DNS name is
    used only if it is already in `known`.
    """
    # DNS may still lead to the member that leaves.
    listed = {entry.name for entry in observation.member_list}
    taken = {target.endpoint_name for target in desired.departed if target.name in listed}
    named = {}
    for member in desired.voters:
        if not member.endpoint_name or member.endpoint_name in taken:
            continue
        served = _served_names(member.name, observation)
        works = has_name(served, member.endpoint_name)
        stays = member.endpoint in known and (works or not served)
        if stays or (works and adds_names):
            named[member.client_url] = member.endpoint
    return tuple(named.get(one, one) for one in urls)


def endpoints_of(entry: Entry, observation: Observation, desired: Desired) -> set[str]:
    """Return the endpoints with which a client can reach this member."""
    roster = (*desired.members, *desired.departed)
    names = set(_served_names(entry.name, observation)) - {
        target.endpoint_name for target in roster
    }
    names |= {target.endpoint_name for target in roster if target.name == entry.name}
    urls = (url("https", name, desired.client_port) for name in names - {"", "localhost"})
    return {entry.client_url, *urls}


def ending_endpoints(
    known: Collection[str], observation: Observation, desired: Desired
) -> list[str]:
    """Return the `known` endpoints whose DNS names a member's next certificate will drop."""
    staying = named_endpoints(
        [one.client_url for one in desired.voters], known, observation, desired
    )
    others = [endpoint for endpoint in known if endpoint not in staying]
    return [endpoint for endpoint in others if _is_ending(host_in(endpoint), observation, desired)]


def has_ending_names(observation: Observation, desired: Desired) -> bool:
    """Return whether the next certificate of a member lacks a name of its current one."""
    return any(
        _is_ending(name, observation, desired) for host in observation.hosts for name in host.names
    )


def _is_ending(name: str, observation: Observation, desired: Desired) -> bool:
    serving = [
        one for one in desired.members if has_name(_served_names(one.name, observation), name)
    ]
    return not all(has_name(_next_names(target, observation), name) for target in serving)


def with_next_names(
    observation: Observation, desired: Desired, members: Collection[str]
) -> Observation:
    """Return the observation as it will be once `members` have their desired certificates."""
    named = {one.name for one in desired.members if one.endpoint_name and one.name in members}
    if not named:
        return observation
    hosts = [
        copy_with(host, names=_next_names(desired.target(host.name), observation))
        for host in observation.hosts
        if host.name in named
    ]
    return observation.with_hosts(*hosts)


def missing_name_warnings(observation: Observation, desired: Desired) -> list[str]:
    """Return a warning about endpoints whose names are not in the members' certificates yet.

    The stack outputs list a new name immediately, even during a pause or an adoption.
    """
    missing = [
        member.endpoint
        for member in desired.voters
        if member.endpoint_name and (served := _served_names(member.name, observation))
        if not has_name(served, member.endpoint_name)
    ]
    change = "the adoption" if desired.adopt else "the paused change"
    warning = (
        f"these endpoints do not work yet, because their members have previous certificates: "
        f"{', '.join(missing)}. Use the addresses until {change} has ended"
    )
    return [warning] if missing else []


def _served_names(member: str, observation: Observation) -> tuple[str, ...]:
    """Return the DNS names in the member's certificate, or () if they could not be read."""
    return observation[member].names if member in observation.reached else ()


def _next_names(target: DesiredMember, observation: Observation) -> tuple[str, ...]:
    if target.file_set.credentials.endswith(WITH_FORMER):
        return _served_names(target.name, observation)
    return ("localhost", target.name.lower(), *target.names)
