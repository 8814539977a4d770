"""Reads an etcd that this stack has not started: its process, its files, and its answers."""

import base64
import json
from collections import defaultdict

import yaml

from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.decoding import MALFORMED
from etcd_cluster.config.served_names import is_address
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.kubeadm import MANIFESTS
from etcd_cluster.observe import parse
from etcd_cluster.observe.adoption.certificates import parse_certificate
from etcd_cluster.observe.adoption.process import parse_process
from etcd_cluster.ssh.etcdctl import TEST_KEY
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.accounts import is_denial
from etcd_cluster.state.adoption.former_etcd import FormerEtcd, FormerProcess
from etcd_cluster.state.adoption.urls import host_of, is_loopback, leads_to, split_urls
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Entry, ObservedHost, Unreachable

SERVER_OPTIONS = ("cert-file", "key-file", "trusted-ca-file")


async def with_former_etcd(
    host: ObservedHost, desired: Desired, hosts: Hosts, seconds: int
) -> ObservedHost | Unreachable:
    """Return `host` with details of the etcd process that listens on its peer port, if any.

    If that process belongs to the cluster to adopt, the result also has its status and member list.
    Return Unreachable if the settings of the process cannot be parsed. `seconds` is the timeout for
    each etcd request.
    """
    try:
        process = await _read_process(host, desired, hosts)
    except (*MALFORMED, yaml.YAMLError) as error:
        reason = f"the settings of the etcd on this host cannot be read: {type(error).__name__}"
        return Unreachable(name=host.name, reason=reason, has_run_script=True)
    if process is None:
        return host
    former = await _read_files(host.name, process, desired, hosts)
    if not (former.server and former.tools and process.etcdctl):
        return copy_with(host, former=former)

    variables = {**request_variables(former, desired, host.name, seconds), "TEST_KEY": TEST_KEY}
    answers = await read_values(host.name, Script("adoption_ask", variables), desired, hosts)
    status = parse.parse_status(answers["status"])
    listed = parse.parse_member_list(answers["members"])
    names = {entry.id: entry.name for entry in listed or ()}
    entries = listed if answers["read"] else None
    errors = [answers[f"{name}_error"] for name in ("status", "members", "read")]
    complaint = parse.parse_etcdctl_error(next(filter(None, errors), ""))
    former = copy_with(
        former,
        name=names.get(status.member_id, "") if status else "",
        cluster_id=status.cluster_id if status else "",
        member_id=status.member_id if status else "",
        version=status.version if status else "",
        file_set=host.running or "",
        members=_listed_members(answers["members"]),
        has_authentication=bool(answers["authentication"]) or is_denial("".join(errors)),
        is_denied=is_denial("".join(errors)),
        complaint="" if entries else complaint,
    )
    former = await _with_resolved_names(host.name, former, desired, hosts, seconds)
    if status and status.cluster_id == desired.adopt:
        entries = entries and tuple(_with_address(entry, former, desired) for entry in entries)
        host = copy_with(host, status=status, entries=entries, complaint=former.complaint)
    return copy_with(host, former=former)


async def _with_resolved_names(
    name: str, former: FormerEtcd, desired: Desired, hosts: Hosts, seconds: int
) -> FormerEtcd:
    listed = ",".join(f"{peers},{clients}" for _, peers, clients in former.members)
    names = {host for host in map(host_of, split_urls(listed)) if not is_address(host)}
    if not names:
        return former
    variables = {"NAMES": " ".join(sorted(names)), "SECONDS_EACH": str(seconds)}
    values = await read_values(name, Script("adoption_names", variables), desired, hosts)
    own_address = desired.member(name).address
    resolved = {}
    for host, printed in values.items():
        # Debian resolves the host's own name to 127.0.1.1.
        addresses = (own_address if is_loopback(one) else one for one in printed.split())
        resolved[host] = tuple(dict.fromkeys(addresses))
    return copy_with(former, resolved=resolved)


def _with_address(entry: Entry, former: FormerEtcd, desired: Desired) -> Entry:
    """Replace a DNS name in the entry's peer URL with the address that identifies the member."""
    for member in desired.voters:
        if leads_to(former, entry.peer_url, member.peer_url):
            return copy_with(entry, peer_url=member.peer_url)
    return entry


def request_variables(
    former: FormerEtcd, desired: Desired, name: str, seconds: int
) -> dict[str, str]:
    """Return the script variables for running etcdctl against the etcd that is being adopted.

    Raise ValueError if the former etcd has no certificate that etcdctl can use.
    """
    if former.server is None or former.tools is None:
        raise ValueError(f"the etcd on {name} has no certificate for etcdctl")
    certificate, key = former.tools.path, former.tools.key_path
    if former.process.starter == "stack":  # its server certificate is not an etcd user
        certificate = str(paths.SSL / paths.TOOLS_CERTIFICATE)
        key = str(paths.SSL / paths.TOOLS_KEY)
    return {
        "FORMER_ETCDCTL": former.process.etcdctl,
        "ENDPOINT": desired.member(name).client_url,
        "SECONDS_EACH": str(seconds),
        "CLIENT_CA": former.server.authorities_path,
        "TOOLS_CRT": certificate,
        "TOOLS_KEY": key,
    }


async def read_values(
    name: str, script: Script, desired: Desired, hosts: Hosts
) -> defaultdict[str, str]:
    """Run a script on the host `name`, and decode its "KEY BASE64" lines. Missing keys give ""."""
    values: defaultdict[str, str] = defaultdict(str)
    for line in (await hosts.run(name, script, desired.limits.observe)).splitlines():
        key, _, encoded = line.partition(" ")
        values[key] = base64.b64decode(encoded).decode(errors="replace").rstrip("\n")
    return values


async def _read_process(host: ObservedHost, desired: Desired, hosts: Hosts) -> FormerProcess | None:
    variables = {
        "PEER_PORT": str(desired.peer_port),
        "CLIENT_PORT": str(desired.client_port),
        "MANIFESTS": MANIFESTS,
        "RELEASE": desired.target(host.name).file_set.release or "none",
    }
    values = await read_values(host.name, Script("adoption_process", variables), desired, hosts)
    if not values:
        return None
    return parse_process(values, is_of_stack=bool(host.identity and host.running))


async def _read_files(
    name: str, process: FormerProcess, desired: Desired, hosts: Hosts
) -> FormerEtcd:
    server = _tls_files(process, "")
    peer = _tls_files(process, "peer-")
    variables = {
        "PID": str(process.pid),
        "PATHS": "\n".join(filter(None, [process.data, process.log, *server, *peer])),
        "CERTIFICATES": "\n".join([server[0], server[2], peer[0], peer[2]]),
    }
    values = await read_values(name, Script("adoption_files", variables), desired, hosts)
    texts = [values[f"certificates{number}"] for number in range(4)]
    return FormerEtcd(
        process=process,
        elsewhere=tuple(dict.fromkeys(values["elsewhere"].splitlines())),
        server=parse_certificate(server, texts[0], texts[1]),
        peer=parse_certificate(peer, texts[2], texts[3]),
    )


def _tls_files(process: FormerProcess, prefix: str) -> tuple[str, str, str]:
    certificate, key, authorities = (
        process.options.get(prefix + one, "") for one in SERVER_OPTIONS
    )
    return certificate, key, authorities


def _listed_members(text: str) -> tuple[tuple[str, str, str], ...]:
    """Parse the member list into (name, peer URLs, client URLs), keeping all URLs, unlike Entry."""
    members = json.loads(text)["members"] if text else []
    listed = [
        (one.get("name", ""), ",".join(one["peerURLs"]), ",".join(one.get("clientURLs") or ()))
        for one in members
    ]
    return tuple(sorted(listed))
