"""Handles the hosts of clients before and after a restore."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.errors import OperationError, StoppedError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.apply.client_hosts.waits import started_api_servers, wait_for_api_servers
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import manual_page, quoted_pulumi
from etcd_cluster.etcd import kubeadm
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.plan.client_hosts.kubeadm_config import (
    config_problems,
    plan_kubeadm_configs,
    uncompared_reminders,
)
from etcd_cluster.plan.client_hosts.order import plan_plain_endpoints
from etcd_cluster.plan.client_hosts.passwords import password_notes
from etcd_cluster.plan.client_hosts.restore import own_api_servers
from etcd_cluster.plan.client_hosts.updates import observed_pairs
from etcd_cluster.plan.planner import Planner
from etcd_cluster.plan.restore.clients import (
    gateway_clients,
    may_have_patroni,
    notes_after_abort,
    notes_after_restore,
)
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.hosts import uses_other_etcd, with_only_endpoints
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import SnapshotClients

OTHER_COMPONENTS = "restart kube-scheduler, kube-controller-manager and every kubelet"


@dataclass(frozen=True, kw_only=True)
class DeclaredServers:
    """The configured Kubernetes API servers: using this cluster, unreachable, or using another."""

    own: tuple[str, ...] = ()  # the restore stops and starts these
    unreachable: tuple[str, ...] = ()
    foreign: tuple[str, ...] = ()  # they use another etcd

    def proposal_lines(self, *, has_lost: bool) -> Iterator[str]:
        """Yield lines that tell the user what a restore will do to the Kubernetes API servers."""
        if self.own:
            endpoints = ", without the endpoints of the lost members" if has_lost else ""
            yield f"API servers: {', '.join(self.own)} stop now, and start at the end{endpoints}."
        if self.unreachable:
            yield (
                f"Unreachable: {', '.join(self.unreachable)}. Make sure that no API server runs "
                "there until 'pulumi up' has updated it. If one runs during the restore, "
                "restart it afterwards: it has data in memory that does not exist any more."
            )
        if self.foreign:
            yield (
                f"Not changed, because they use another etcd: {', '.join(self.foreign)}. "
                "After the restore, 'pulumi up' prints the line that switches them to this cluster."
            )


@dataclass(frozen=True, kw_only=True)
class ClientsAfterRestore:
    """The state of the clients at the end of a restore or of `restore --abort`."""

    started: Mapping[str, str] = field(default_factory=dict)  # why each is not ready; "" if ready
    notes: tuple[str, ...] = ()  # what is left to do

    @property
    def ready(self) -> tuple[str, ...]:
        """The started API servers that are ready."""
        return tuple(name for name, reason in self.started.items() if not reason)

    @property
    def has_failed(self) -> bool:
        """Whether API servers were started, but none of them is ready."""
        return bool(self.started) and not self.ready

    def lines(self) -> Iterator[str]:
        """Yield the lines that report on the API servers and list the remaining tasks."""
        if self.ready:
            yield f"These API servers are ready again: {', '.join(self.ready)}."
        for name, reason in self.started.items():
            if reason:
                fix = fix_option(
                    UP, note="It gives the API server its current files, or reports the cause."
                )
                yield problem_with_fix(f"{name} was started, but is not ready: {reason}", [fix])
        yield from self.notes

    @property
    def as_json(self) -> dict[str, object]:
        """The API servers' readiness and the remaining tasks as JSON fields, or {} if none."""
        if not self.started and not self.notes:
            return {}
        servers = {name: {"ready": not why, "problem": why} for name, why in self.started.items()}
        return {"api_servers": servers, "client_notes": self.notes}


def declared_servers(observation: Observation, desired: Desired) -> DeclaredServers:
    """Return the configured API servers in groups: using this cluster, unreachable, other etcd."""
    nodes = [host for target, host in observed_pairs(observation, desired) if target.is_kubeadm]
    return DeclaredServers(
        own=tuple(own_api_servers(observation, desired)),
        unreachable=tuple(host.name for host in nodes if host.unreachable),
        foreign=tuple(host.name for host in nodes if uses_other_etcd(host, desired)),
    )


async def finish_clients(
    done: Sequence[Step],
    observation: Observation,
    desired: Desired,
    hosts: Hosts,
    snapshot: SnapshotClients,
    *,
    is_restored: bool,
) -> ClientsAfterRestore:
    """After a restore or its abort, wait for restarted API servers, and return the clients' state.

    After a restore, also update the etcd endpoints on the client hosts.
    """
    notes_for_people = notes_after_restore if is_restored else notes_after_abort
    by_hand = tuple(notes_for_people(snapshot, desired))
    if not desired.declared:
        return ClientsAfterRestore(notes=by_hand)
    # A `reload` can start Patroni, and on a replica first.
    stopped = gateway_clients(desired) if may_have_patroni(snapshot, desired) else set()
    desired = with_only_endpoints(desired)
    others = tuple(client for client in desired.declared if client.name not in stopped)
    names = started_api_servers(done) if is_restored or observation.has_quorum else []
    if names:
        print_progress(f"wait until these API servers are ready: {', '.join(names)}")
    started = await wait_for_api_servers(names, desired, hosts)
    notes = list(by_hand)
    if is_restored:
        notes += await _update_clients(
            plan_plain_endpoints, copy_with(desired, declared=others), hosts
        )
    if is_restored and any(client.update_kubeadm_config for client in desired.declared):
        notes += await _update_clients(plan_kubeadm_configs, desired, hosts)
    observation = await with_client_hosts(observation, desired, hosts)
    if is_restored:
        notes += _stopped_client_notes(stopped, observation, desired)
        notes += password_notes(observation, desired)
        notes += map(str, config_problems(observation, desired))
        notes += uncompared_reminders(own_api_servers(observation, desired), observation, desired)
    servers = declared_servers(observation, desired)
    if servers.unreachable:
        notes.append(_unreachable_note(servers.unreachable))
    if servers.foreign and is_restored:
        problem = f"These API servers use another etcd: {', '.join(servers.foreign)}"
        notes.append(
            problem_with_fix(problem, [fix_option(UP, note="It prints how to switch them.")])
        )
    return ClientsAfterRestore(started=started, notes=tuple(notes))


async def _update_clients(planner: Planner, desired: Desired, hosts: Hosts) -> list[str]:
    """Apply a plan to the client hosts. Return [] on success, or a list with the error message."""
    try:
        await follow_plan(planner, desired, hosts)
    except StoppedError:
        raise
    except OperationError as error:
        return [str(error)]
    return []


def _stopped_client_notes(
    clients: Collection[str], observation: Observation, desired: Desired
) -> Iterator[str]:
    """Yield the tasks that remain after a restore on the hosts of these Patroni clients."""
    own = [host for one, host in observed_pairs(observation, desired) if one.client.name in clients]
    outdated = {step.members[0] for step in plan_plain_endpoints(observation, desired)}
    if names := [host.name for host in own if host.name in outdated]:
        yield f"When Patroni runs, 'pulumi up' updates the endpoints of {', '.join(names)}."
    if names := [host.name for host in own if uses_other_etcd(host, desired)]:
        yield (
            f"These hosts use another etcd: {', '.join(names)}. In place of steps 2 to 4, "
            f"switch them as {manual_page('patroni')} describes."
        )


def _unreachable_note(names: Sequence[str]) -> str:
    return (
        f"These hosts are unreachable: {', '.join(names)}. When they are back, "
        f"run {quoted_pulumi('up')}. "
        f"It starts an API server whose manifest is at {kubeadm.STOPPED_MANIFEST}. "
        "Restart an API server that has run during the restore."
    )
