"""The names and addresses under which clients can reach a former etcd. Pure."""

from collections.abc import Mapping

from etcd_cluster.common.config_model import Malformed
from etcd_cluster.config.served_names import parse_served_name
from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.adoption.urls import (
    ALL_ADDRESSES,
    addresses_of,
    host_of,
    is_loopback,
    split_urls,
)


def served_names(former: FormerEtcd) -> list[str]:
    """Return the non-loopback names and addresses in the server certificate of this etcd."""
    listed = (*former.server.names, *former.server.addresses) if former.server else ()
    names = {name.removesuffix(".") for name in listed} - ALL_ADDRESSES
    return sorted(name for name in names if not is_loopback(name))


def is_valid_name(name: str) -> bool:
    """Return whether the configuration accepts this name for a member's server certificate."""
    try:
        parse_served_name(name)
    except Malformed:
        return False
    return True


def name_owners(former: FormerEtcd) -> Mapping[str, str]:
    """Map each host name or address that only one member of the cluster uses to that member."""
    members: dict[str, set[str]] = {}
    for member, peer_urls, client_urls in former.members:
        names = [member.lower(), *map(host_of, split_urls(f"{peer_urls},{client_urls}"))]
        for name in (*names, *peer_addresses(former, peer_urls)):
            members.setdefault(name, set()).add(member)
    return {name: owner for name, (owner, *others) in members.items() if not others}


def peer_addresses(former: FormerEtcd, peer_urls: str) -> list[str]:
    """Return the IP addresses that these comma-separated peer URLs resolve to for `former`."""
    return [address for url in split_urls(peer_urls) for address in addresses_of(former, url)]
