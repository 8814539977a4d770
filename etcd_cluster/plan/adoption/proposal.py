"""Proposes a configuration that matches a running cluster, for `init` and previews. Pure."""

import json
from collections.abc import Collection, Mapping
from typing import Any

from etcd_cluster.common.quantities import parse_size
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.profile import KUBERNETES, with_profile
from etcd_cluster.config.served_names import is_address
from etcd_cluster.etcd.members import MOST_MEMBERS
from etcd_cluster.etcd.settings import LARGE_QUOTA, Settings
from etcd_cluster.plan.adoption.look import minor_for_takeover
from etcd_cluster.plan.adoption.names import (
    is_valid_name,
    name_owners,
    peer_addresses,
    served_names,
)
from etcd_cluster.plan.adoption.settings import differing_settings, former_extra, lowered_limits
from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.adoption.urls import host_of, is_loopback, split_urls
from etcd_cluster.state.client_hosts.endpoints import has_name
from etcd_cluster.state.desired import Desired

Keys = dict[str, Any]  # a part of the configuration


def adoption_keys(formers: Collection[FormerEtcd], members: Mapping[str, Keys]) -> Keys:
    """Return the configuration for adopting a cluster: `members` and the keys derived from it."""
    shared = _shared_names(formers)
    named = dict(members)
    for former in formers:
        if keys := members.get(former.name):
            named[former.name] = keys | _name_keys(former, {*shared, keys["address"]})
    settings = _settings(formers)
    consents = {
        "even_size": len(members) % 2 == 0,
        "many_members": len(members) > MOST_MEMBERS,
        "large_quota": "quota" in settings and parse_size(settings["quota"]) > LARGE_QUOTA,
    }
    proposed = {
        "members": named,
        "certificates": {"names": shared} if shared else {},
        "settings": settings,
        "authentication": any(former.has_authentication for former in formers),
        "allow": [consent for consent, is_needed in consents.items() if is_needed],
    }
    return {key: value for key, value in proposed.items() if value}


def _settings(formers: Collection[FormerEtcd]) -> Keys:
    """Return `settings` that match the etcd processes to adopt, using the highest limits."""
    settings: Keys = {}
    for former in formers:
        settings |= differing_settings(former.process.options, with_profile(KUBERNETES, Settings()))
    for former in formers:
        so_far = Settings.model_validate_json(json.dumps(settings))
        settings |= lowered_limits(former.process.options, so_far)
        extra = former_extra(former.process.options, minor_for_takeover(former.version))
        if extra:
            settings.setdefault("extra", {}).update(extra.values())
    return settings


def _shared_names(formers: Collection[FormerEtcd]) -> list[str]:
    unowned = [set(served_names(former)).difference(name_owners(former)) for former in formers]
    return sorted(filter(is_valid_name, set.intersection(*unowned)))


def _name_keys(former: FormerEtcd, covered: Collection[str]) -> Keys:
    owners = name_owners(former)
    endpoint_name = _endpoint_name(former)
    own = {name for name in served_names(former) if owners.get(name, former.name) == former.name}
    own -= {*covered, endpoint_name, former.name.lower()}
    keys = {"endpoint_name": endpoint_name, "names": sorted(filter(is_valid_name, own))}
    return {key: value for key, value in keys.items() if value}


def _endpoint_name(former: FormerEtcd) -> str:
    owners = name_owners(former)
    client_urls = ",".join(urls for _, _, urls in former.members)
    for name in map(host_of, split_urls(client_urls)):
        is_dns_name = is_valid_name(name) and not (is_address(name) or is_loopback(name))
        if is_dns_name and owners.get(name) == former.name and has_name(served_names(former), name):
            return name
    return ""


def configuration_lines(formers: Collection[FormerEtcd], desired: Desired) -> list[str]:
    """Return the YAML lines, indented for `config:`, that adopt the cluster of `formers`."""
    [former, *_] = formers
    lines = [f'  {NAMESPACE}:adopt: "{former.cluster_id}"']
    for key, value in adoption_keys(formers, _listed_members(former, desired)).items():
        lines += _key_lines(key, value)
    minor = minor_for_takeover(former.version)
    return [*lines, f"  # {NAMESPACE}:release must be the latest release of {minor}"]


def members_lines(former: FormerEtcd, desired: Desired) -> list[str]:
    """Return the YAML lines of the key `members` that list the cluster `former` belongs to."""
    return _key_lines("members", _listed_members(former, desired))


def _listed_members(former: FormerEtcd, desired: Desired) -> dict[str, Keys]:
    logins = {target.address: target.host for target in desired.members}
    members = {}
    for name, peer_urls, _ in former.members:
        addresses = peer_addresses(former, peer_urls)
        address = max(addresses, key=lambda one: one in logins, default="ADDRESS")
        login = logins.get(address)
        members[name] = {
            "kind": "ssh",
            "address": address,
            "user": login.user if login else "USER",
            "host_key": login.host_key if login else "HOST KEY",
        }
    return members


def _key_lines(key: str, value: Keys | list[str] | bool) -> list[str]:
    if not isinstance(value, dict):
        return [f"  {NAMESPACE}:{key}: {json.dumps(value)}"]
    lines = [f"  {NAMESPACE}:{key}:"]
    for name, inner in value.items():
        if key == "members":
            fields = ", ".join(f"{field}: {json.dumps(one)}" for field, one in inner.items())
            lines.append(f"    {json.dumps(name)}: {{{fields}}}")
        else:
            lines.append(f"    {name}: {json.dumps(inner)}")
    return lines
