"""Plans the update of each client host, and the order of the hosts. Pure."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd import kubeadm
from etcd_cluster.plan.client_hosts import problems
from etcd_cluster.plan.client_hosts.problems import ClientProblem
from etcd_cluster.plan.client_hosts.steps import Reload, UpdateClient
from etcd_cluster.state.client_hosts.endpoints import host_in, named_endpoints
from etcd_cluster.state.client_hosts.hosts import (
    ENDPOINTS,
    MANIFEST,
    ClientTarget,
    ObservedClientHost,
    changed_texts,
    client_targets,
    has_other_paths,
    has_other_user,
    has_wrong_permissions,
    outdated_files,
    text_digest,
    uses_other_etcd,
    uses_this_cluster,
)
from etcd_cluster.state.client_hosts.texts import CA
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

Pair = tuple[ClientTarget, ObservedClientHost]


@dataclass
class ClientUpdates:
    """The update steps in order, and the problems of hosts that remain outdated."""

    steps: list[UpdateClient] = field(default_factory=list)
    problems: list[ClientProblem] = field(default_factory=list)


def observed_pairs(observation: Observation, desired: Desired) -> list[Pair]:
    """Return (desired state, observed state) for each observed client host."""
    targets = client_targets(desired)
    return [
        (targets[host.name], host)
        for host in observation.known_client_hosts
        if host.name in targets
    ]


def clients_in_use(observation: Observation, desired: Desired) -> list[Pair]:
    """Return the reachable client hosts that use this cluster, except stopped API servers."""
    return [
        (target, host)
        for target, host in observed_pairs(observation, desired)
        if uses_this_cluster(host, desired) and not (host.api_server and host.api_server.is_stopped)
    ]


def is_check_due(observation: Observation, desired: Desired) -> bool:
    """Return whether a client's `check` failed or could not run earlier. Only a rollout runs it."""
    for target, host in observed_pairs(observation, desired):
        last = target.last_delivered(desired)
        is_back = last and last.is_untried and not host.unreachable
        if host.has_failed_check or (is_back and target.client.check):
            return True
    return False


def configured_urls(desired: Desired) -> list[str]:
    """Return the client URLs of all configured members.

    Members that have not joined yet are included, because a plan adds members before it updates
    clients.
    """
    return [member.client_url for member in desired.voters]


def plan_updates(observation: Observation, desired: Desired, urls: Sequence[str]) -> ClientUpdates:
    """Plan the updates that give all client hosts current files and these URLs as endpoints."""
    updates = ClientUpdates()
    pairs = sorted(observed_pairs(observation, desired), key=lambda pair: _turn(pair[1]))
    for target, host in pairs:
        endpoints = named_endpoints(
            urls, host.endpoints, observation, desired, adds_names=bool(target.texts)
        )
        planned = _why_left_alone(target, host, observation, desired) or _update(
            target, host, endpoints, desired
        )
        if isinstance(planned, UpdateClient) and planned.reload == "restart":
            obstacle = _restart_obstacle(planned, target, host, pairs, updates.steps)
            if obstacle:
                updates.problems.append(obstacle)
                planned = renewal_step(target, host, desired)
        if isinstance(planned, ClientProblem):
            updates.problems.append(planned)
        elif planned:
            reason = _reason(planned, host, observation, desired)
            updates.steps.append(copy_with(planned, reason=reason))
    return updates


def renewal_step(
    target: ClientTarget, host: ObservedClientHost, desired: Desired
) -> UpdateClient | None:
    """Return the step that renews a client's credential files on one host, without a restart.

    The CA bundle, ca.crt, is not updated. Return None if the files are up to date, or if the client
    may not work after the update.
    """
    files = tuple(name for name in changed_texts(host, target) if name != CA)
    server = host.api_server
    if not files or host.needs_reload or not uses_this_cluster(host, desired):
        return None
    if server and (has_other_paths(server) or kubeadm.OVERRIDES in server.flags or server.problem):
        return None
    if server and (not server.is_ready or has_other_user(host, target)):
        return None
    if not target.is_kubeadm and not host.endpoints:
        return None  # it has lost that file, and would not work after a reload
    return UpdateClient(
        members=(target.name,),
        files=files,
        endpoints=host.endpoints,
        reload="reload" if target.client.reload else "",
        reason=", ".join(files),
    )


def may_switch(target: ClientTarget, observation: Observation) -> bool:
    """Return whether the client's `switch_to` key allows it to move here from another etcd."""
    return bool(target.texts) and target.client.switch_to in observation.cluster_ids


def _turn(host: ObservedClientHost) -> tuple[bool, bool, bool]:
    """Return a sort key: expired certificates, unfinished updates, then unready API servers.

    An update whose `reload` keeps failing stays unfinished, and must not delay a locked-out host.
    """
    is_down = host.api_server is not None and not host.api_server.is_ready
    return not host.has_expired, not host.is_unchecked, not is_down


def _why_left_alone(
    target: ClientTarget, host: ObservedClientHost, observation: Observation, desired: Desired
) -> ClientProblem | None:
    if host.is_unreadable:
        return problems.unreadable_client(target, host.unreachable)
    if host.unreachable:
        return problems.unreachable_client(target, host.unreachable)
    if uses_other_etcd(host, desired) and not may_switch(target, observation):
        return problems.other_etcd(target, host, observation.cluster_ids)
    server = host.api_server
    if server and server.problem:
        return problems.unusable_node(target, server.problem)
    if server and kubeadm.OVERRIDES in server.flags:
        return problems.second_cluster(target)
    if server and target.texts and not server.paths:
        return problems.not_mounted(target)
    return None


def _update(
    target: ClientTarget, host: ObservedClientHost, endpoints: Sequence[str], desired: Desired
) -> UpdateClient | ClientProblem | None:
    files = (*outdated_files(host, target), *_endpoint_files(target, host, endpoints))
    is_checked = not host.is_unchecked and (not target.texts or _has_record(target, host))
    if not files and is_checked:
        return None
    if not target.texts and _has_changed_files(host):
        return problems.changed_files(target)
    can_repair = target.texts and (files or host.is_unchecked)
    if not can_repair and (reason := why_not_working(host)):
        return problems.not_working(target, reason, desired)
    return UpdateClient(
        members=(target.name,),
        files=files,
        endpoints=tuple(endpoints),
        reload=_reload(target, host, files),
        keeps_certificates=not target.texts,
    )


def _has_changed_files(host: ObservedClientHost) -> bool:
    """Return whether files were edited on the host, so that a running client may not restart."""
    return any(host.digest(name) != digest for name, digest in host.record.files.items())


def _has_record(target: ClientTarget, host: ObservedClientHost) -> bool:
    """Return whether the client's `check` command has passed with the files now on its host."""
    digests = {name: host.digest(name) for name in target.texts}
    has_files = digests.items() <= host.record.files.items()
    return has_files and host.record.check == text_digest(target.client.check)


def _endpoint_files(
    target: ClientTarget, host: ObservedClientHost, endpoints: Sequence[str]
) -> tuple[str, ...]:
    """Return the client's file that lists the etcd endpoints if it needs rewriting, else ()."""
    differs = set(host.endpoints) != set(endpoints)
    if not target.is_kubeadm:
        if not target.texts and not host.endpoints:
            return ()  # it has never had this file
        return (ENDPOINTS,) if differs or has_wrong_permissions(host, target, ENDPOINTS) else ()
    server = host.api_server
    if server is None:
        return ()
    return (MANIFEST,) if differs or (target.texts and has_other_paths(server)) else ()


def why_not_working(host: ObservedClientHost) -> str:
    """Return what shows that the client cannot use etcd, without running its `check`, or ""."""
    if host.api_server and not host.api_server.is_ready:
        return f"the API server is not ready: {host.api_server.answer}"
    return "its certificate has expired" if host.has_expired else ""


def _reload(target: ClientTarget, host: ObservedClientHost, files: Collection[str]) -> Reload:
    """Return whether the client needs a reload, a restart or neither for these files.

    An API server reads its certificate and key for each connection, but ca.crt only once. etcd
    takes the user from the TLS handshake, so an open connection keeps the previous name.
    """
    if not target.is_kubeadm:
        return "reload" if target.client.reload and (files or host.needs_reload) else ""
    if host.api_server is None:
        return ""
    has_other_input = (
        MANIFEST in files or CA in changed_texts(host, target) or has_other_user(host, target)
    )
    # One that is not ready would wait for minutes before it connects again.
    must_restart = has_other_input or host.needs_reload or not host.api_server.is_ready
    return "restart" if must_restart else ""


def _restart_obstacle(
    step: UpdateClient,
    target: ClientTarget,
    host: ObservedClientHost,
    pairs: Sequence[Pair],
    earlier: Collection[UpdateClient],
) -> ClientProblem | None:
    """Return the problem that prevents a restart of this Kubernetes API server, if any.

    The last ready API server must not restart while the client has others. API servers that the
    `earlier` steps update count as ready, because the run fails if they are not.
    """
    server = host.api_server
    if server and not server.has_kubelet:
        return problems.no_kubelet(target)
    if server and host.manifest_copies and (MANIFEST in step.files or not server.runs_manifest):
        return problems.manifest_copies(target, host)
    others = [
        (other, observed)
        for other, observed in pairs
        if other.client.name == target.client.name and other.name != target.name
        if observed.api_server or observed.unreachable
    ]
    if not others or not (server and server.is_ready):
        return None
    repaired = {done.members[0] for done in earlier}
    if any(other.name in repaired or _stays_ready(observed) for other, observed in others):
        return None
    return problems.last_ready(target, others)


def _stays_ready(host: ObservedClientHost) -> bool:
    """Return whether the API server is ready and matches its manifest, so it keeps running."""
    server = host.api_server
    return server is not None and server.is_ready and server.runs_manifest


def _reason(
    step: UpdateClient, host: ObservedClientHost, observation: Observation, desired: Desired
) -> str:
    parts = [name for name in step.files if name not in {ENDPOINTS, MANIFEST}]
    if set(host.endpoints) == set(step.endpoints) or not host.endpoints:
        parts += [name for name in step.files if name in {ENDPOINTS, MANIFEST}]
    elif not {ENDPOINTS, MANIFEST}.isdisjoint(step.files):
        parts += endpoint_changes(host.endpoints, step.endpoints, observation, desired)
    if parts:
        return ", ".join(parts)
    return "an earlier run has not finished" if host.is_unchecked else "its files are current"


def endpoint_changes(
    before: Collection[str], after: Collection[str], observation: Observation, desired: Desired
) -> list[str]:
    """Return a one-item list that describes the change of a client's endpoints for a plan."""
    served = {name for host in observation.hosts for name in host.names} - {"localhost"}
    has_names = any(member.endpoint_name for member in desired.voters)
    if has_names or not served.isdisjoint(map(host_in, before)):
        return [f"endpoints become {' and '.join(map(host_in, after))}"]
    names = {entry.client_url: entry.name for entry in observation.member_list}
    names |= {member.client_url: member.name for member in desired.voters}
    added = [f"with {names.get(url, url)}" for url in after if url not in before]
    removed = [f"without {names.get(url, url)}" for url in before if url not in after]
    return [f"endpoints {' and '.join([*added, *removed])}"]
