"""The part of `status` that reports on the hosts of clients."""

from datetime import datetime

from pydantic import Field

from etcd_cluster.advice.fixes import Fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.record import Record
from etcd_cluster.etcd import kubeadm
from etcd_cluster.plan.client_hosts.kubeadm_config import (
    ComparedConfig,
    compare_configs,
    config_problem,
)
from etcd_cluster.plan.client_hosts.problems import ClientProblem
from etcd_cluster.plan.client_hosts.updates import observed_pairs
from etcd_cluster.plan.client_hosts.warnings import client_warnings
from etcd_cluster.state.client_copies import iso_date
from etcd_cluster.state.client_hosts.hosts import (
    ClientTarget,
    ObservedClientHost,
    client_host_name,
    has_other_paths,
    outdated_files,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


class ClientHostStatus(Record):
    """The status of one client on one host. Values unknown for an unreachable host are None."""

    client: str
    host: str
    address: str
    files_current: bool | None = None
    outdated_files: tuple[str, ...] = ()
    endpoints_current: bool | None = None  # also None on a node without a manifest
    endpoints: tuple[str, ...] = ()
    expires: datetime | None = None  # of its certificate; the last known date if unreachable
    api_server: str = ""  # "ready" or another state; empty if the client is not an API server
    problem: str = ""  # why `pulumi up` cannot update it
    fix: Fix = ()
    is_unreadable: bool = Field(default=False, exclude=True)

    @property
    def name(self) -> str:
        """The display name, which combines the client and the host."""
        return client_host_name(self.client, self.host)

    def __str__(self) -> str:
        """Return one line on the state of the client's files, endpoints and certificate."""
        parts = ["not checked" if self.is_unreadable else "unreachable"]
        if self.files_current is not None:
            outdated = ", ".join(self.outdated_files) or "not checked"
            parts = ["files current" if self.files_current else f"files OUTDATED ({outdated})"]
        if self.endpoints_current is not None:
            parts.append("endpoints current" if self.endpoints_current else "endpoints OUTDATED")
        if self.expires:
            parts.append(f"valid until {iso_date(self.expires)}")
        return f"{self.name}: {', '.join(filter(None, [*parts, self.api_server]))}"


class KubeadmConfigStatus(Record):
    """The status of the kubeadm-config ConfigMap of one Kubernetes cluster."""

    name: str = Field(exclude=True)
    client: str
    host: str  # the host on which it was read
    current: bool | None  # None if it cannot be read
    reason: str  # what must change in it, or why it cannot be read
    endpoints: tuple[str, ...]
    problem: str  # why `pulumi up` does not update it
    fix: Fix

    def __str__(self) -> str:
        """Return one line that says whether the ConfigMap is current, and if not, why."""
        if self.current:
            return f"{self.name}: current"
        state = "not checked" if self.current is None else "OUTDATED"
        return f"{self.name}: {state} ({self.reason})"


def kubeadm_config_statuses(
    observation: Observation, desired: Desired
) -> tuple[KubeadmConfigStatus, ...]:
    """Return whether each Kubernetes cluster's kubeadm-config is current, or why it is unknown."""
    nodes = compare_configs(observation, desired)
    return tuple(_config_status(node, is_only=len(nodes) == 1) for node in nodes)


def _config_status(node: ComparedConfig, *, is_only: bool) -> KubeadmConfigStatus:
    problem = config_problem(node)
    return KubeadmConfigStatus(
        name=kubeadm.CONFIG_MAP if is_only else f"{kubeadm.CONFIG_MAP} of {node.target.name}",
        client=node.target.client.name,
        host=node.target.host.name,
        current=None if node.config.problem else not node.difference,
        reason=node.config.problem or node.difference,
        endpoints=node.config.endpoints,
        problem=problem.message if problem else "",
        fix=problem.fix if problem else (),
    )


def client_host_statuses(
    observation: Observation, desired: Desired
) -> tuple[ClientHostStatus, ...]:
    """Return the status of every client on each of its hosts."""
    problems = {problem.name: problem for problem in client_warnings(observation, desired)}
    return tuple(
        _host_status(target, host, problems.get(host.name), desired)
        for target, host in observed_pairs(observation, desired)
    )


def _host_status(
    target: ClientTarget, host: ObservedClientHost, problem: ClientProblem | None, desired: Desired
) -> ClientHostStatus:
    last = target.last_delivered(desired)
    status = ClientHostStatus(
        client=target.client.name,
        host=target.host.name,
        address=target.host.login.address,
        expires=last.expires if last else None,
        problem=problem.message if problem else "",
        fix=problem.fix if problem else (),
        is_unreadable=host.is_unreadable,
    )
    if host.unreachable:
        return status
    outdated = outdated_files(host, target)
    return copy_with(
        status,
        files_current=not outdated and not host.is_unchecked,
        outdated_files=outdated,
        endpoints_current=_has_current_endpoints(target, host, desired),
        endpoints=host.endpoints,
        expires=host.expires,
        api_server=_api_server_state(host) if target.is_kubeadm else "",
    )


def _has_current_endpoints(
    target: ClientTarget, host: ObservedClientHost, desired: Desired
) -> bool | None:
    if target.is_kubeadm and host.api_server is None:
        return None
    if host.api_server and has_other_paths(host.api_server):
        return False
    return set(host.endpoints) == {member.endpoint for member in desired.voters}


def _api_server_state(host: ObservedClientHost) -> str:
    server = host.api_server
    if server is None:
        return "no API server yet"
    if server.is_stopped:
        return "stopped for a restore"
    return "ready" if server.is_ready else "NOT READY"
