"""The configuration keys of a walk, as the real program reads them."""

import json
from collections.abc import Mapping
from typing import Any

from tests.walk.configuration import KEYS_PER_ADDRESS, LIMITS, Configuration, Declared, client_address, host_key
from tests.walk.program.images import vm_keys
from tests.walk.users import CLIENT, CLIENT_PREFIX

# The settings of the walk differ in `snapshot_count`, by which simulated hosts tell them apart.
SETTINGS = ("plain", "faster", "slower", "other", "refused", "fragile")
SNAPSHOT_COUNTS = {name: 10_000 + number for number, name in enumerate(SETTINGS)}
KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\nof the walk\n-----END OPENSSH PRIVATE KEY-----\n"
DOWNLOAD = {"url": "https://example.org/file.tar.gz", "sha256": "a" * 64}
RESTIC = {"url": "https://example.org/restic.bz2", "sha256": "b" * 64}
COMPANY_FOLDER = "company"
SECRET_KEYS = ("etcd-cluster:ssh", "etcd-cluster:clients")
NEIGHBOUR = Configuration((Declared("m1", key=24 * KEYS_PER_ADDRESS),), backup=False, other_client="")


def stack_config(configuration: Configuration, *, has_cluster: bool = True) -> Mapping[str, str]:
    """Return what Pulumi passes to the program. Without `has_cluster`, the user has taken it out of their program."""
    keys = _cluster_keys(configuration, "c")
    clusters = {"c": keys} if configuration.in_program and has_cluster else {}
    clusters |= {"d": _cluster_keys(NEIGHBOUR, "d")} if configuration.has_neighbour else {}
    values = {"p:clusters": clusters, "p:has_stack_cluster": has_cluster and not configuration.in_program}
    values |= {f"etcd-cluster:{key}": value for key, value in keys.items() if not configuration.in_program}
    return {key: value if isinstance(value, str) else json.dumps(value) for key, value in values.items()}


def _cluster_keys(configuration: Configuration, name: str) -> dict[str, Any]:
    authority = {
        "generation": configuration.generation,
        "revoke_former": "now" if configuration.revoke else None,
        "company_folder": COMPANY_FOLDER if configuration.company else None,
    }
    keys = {
        "name": name,
        "release": {"version": configuration.version, "downgrade": configuration.downgrade or None, **DOWNLOAD},
        "members": {member.name: _member(member, configuration) for member in configuration.members},
        "ssh": {"private_key": KEY},
        "settings": {
            "quota": f"{configuration.quota}GiB",
            "snapshot_count": SNAPSHOT_COUNTS[configuration.settings],
            "auto_compaction": {"mode": "periodic", "retention": "8h"},
        },
        "certificates": {"clients": [], "authority": authority},
        "clients": _clients(configuration),
        "authentication": configuration.authentication,
        "client_networks": list(configuration.networks) or None,
        "backup": _backup(configuration) if configuration.backup else None,
        "limits": {limit: f"{seconds}s" for limit, seconds in LIMITS.items()} | {"quiet": "1s"},
        "pause_after": configuration.pause_after or None,
        "probe": configuration.probe,
        "preflight": {"skip": ["nat", *configuration.skipped]},  # the operator has a route to the VMs
        "on_leave": configuration.on_leave,
        "adopt": configuration.adopt or None,
        "adopted_certificates": "replace" if configuration.replace else None,
        "allow": ["even_size", "no_backups"],
    }
    if configuration.vms:
        keys |= vm_keys(configuration.vms, protect_data=configuration.protect_data)
        keys["allow"].append("one_hypervisor")
    return _without_unset(keys)


def _without_unset(keys: dict[str, Any]) -> dict[str, Any]:
    return {key: _without_unset(one) if isinstance(one, dict) else one for key, one in keys.items() if one is not None}


def _member(member: Declared, configuration: Configuration) -> dict[str, Any]:
    if member.name in configuration.vm_names:
        host = {"kind": "libvirt", "hypervisor": "h", "mac": f"52:54:00:00:00:0{member.name[1:]}"}
    else:
        host = {"kind": "ssh", "user": "root", "host_key": host_key(member.name, member.key)}
    return host | {
        "address": member.address,
        "rebuild": member.rebuild,
        "endpoint_name": f"{member.name}.{configuration.domain}" if configuration.domain else None,
        "names": [f"{member.name}.{configuration.kept_domain}"] if configuration.kept_domain else None,
    }


def _clients(configuration: Configuration) -> dict[str, dict[str, Any]]:
    """Without authentication, the administrator writes no limits."""
    is_default = configuration.authentication is None and configuration.has_safe_defaults
    has_users = configuration.authentication or is_default

    def limited(verb: str, prefix: str) -> dict[str, Any]:
        return {"access": {verb: [prefix]}} if has_users else {}

    clients = {CLIENT: limited("write", CLIENT_PREFIX)}
    if configuration.other_client:
        clients["other"] = {"gateway": True, "password": "secret", **limited(configuration.other_client, "/other/")}
    if configuration.keeps_gateway:
        clients["third"] = {"gateway": True, "password": configuration.kept_password}
    plain = {"directory": "/etc/db", "reload": "reload", "check": configuration.check}
    login = {"gateway": True, "password": configuration.password} if configuration.password else {}
    with_hosts = {
        ("apiserver", "cp"): {"kind": "kubeadm", "update_kubeadm_config": configuration.update_kubeadm_config},
        ("db", "db"): plain | login | limited("write", configuration.prefix),
    }
    for (name, prefix), keys in with_hosts.items():
        if hosts := {host: _client_host(host) for host in configuration.clients if host.startswith(prefix)}:
            common = {"hosts": hosts, "timeout": "2s", "switch_to": configuration.switch_to or None}
            clients[name + configuration.suffix] = keys | common
    return clients


def _client_host(name: str) -> dict[str, str]:
    return {"address": client_address(name), "user": "root", "host_key": host_key(name, 1)}


def _backup(configuration: Configuration) -> dict[str, Any]:
    keep = {"last": configuration.keep}
    return {"store": "/srv/backups", "restic": RESTIC, "keep": keep, "before_destroy": configuration.before_destroy}
