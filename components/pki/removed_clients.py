"""Remembers the certificates of removed clients, which stay valid while members trust their CA.

etcd identifies a client by name. If the name returns, the old copies work again until they expire,
and a stolen private key gets the permissions of the new client.
"""

from collections.abc import Mapping

from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.client_hosts.hosts import client_and_host
from etcd_cluster.state.recorded import LastRun


def accepted_clients(last: LastRun, phase: Rotation) -> dict[str, Mapping[str, str]]:
    """Return the current and removed clients of the last run whose CA is trusted in this phase."""
    trusted = set(map(str, phase.trust("client").trusted))
    return {
        name: ends
        for name, ends in {**last.client_copies, **last.removed_clients}.items()
        if not trusted.isdisjoint(ends)
    }


def record_removed_clients(spec: ClusterSpec, state: RecordedState, phase: Rotation) -> None:
    """Store the removed clients whose certificates members still accept."""
    last = state.last
    valid = accepted_clients(last, phase)
    configured = set(spec.certificates.client_names)
    # Copies that were made by hand count again if a client's `hosts` are removed.
    delivered = {client_and_host(name)[0] for name in state.rollout.client_hosts}
    had_copies = valid.keys() - delivered.difference(last.removed_clients)
    kept = (valid.keys() - configured) | (had_copies & spec.clients_with_hosts.keys())
    if kept:
        state.outputs["removed_clients"] = {name: valid[name] for name in sorted(kept)}
