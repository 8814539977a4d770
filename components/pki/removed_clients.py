"""Remembers the certificates of removed clients, which stay valid while members trust their CA.

etcd identifies a client by name. If the name returns, the old copies work again until they expire,
and a stolen private key gets the permissions of the new client.
"""

from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.client_hosts.hosts import client_and_host


def record_removed_clients(spec: ClusterSpec, state: RecordedState, phase: Rotation) -> None:
    """Store the removed clients whose certificates members still accept. Warn if one returns."""
    last = state.last
    trusted = set(map(str, phase.trust("client").trusted))
    valid = {
        name: ends
        for name, ends in {**last.client_copies, **last.removed_clients}.items()
        if not trusted.isdisjoint(ends)
    }
    configured = set(spec.certificates.client_names)
    # Copies that were made by hand count again if a client's `hosts` are removed.
    delivered = {client_and_host(name)[0] for name in state.rollout.client_hosts}
    had_copies = valid.keys() - delivered.difference(last.removed_clients)
    kept = (valid.keys() - configured) | (had_copies & spec.clients_with_hosts.keys())
    if kept:
        state.outputs["removed_clients"] = {name: valid[name] for name in sorted(kept)}
    returning = configured.intersection(valid, last.removed_clients).difference(last.client_copies)
    if returning and spec.configuration.authentication:
        messages.warn(
            f"an earlier client had this name: {', '.join(sorted(returning))}. Its private key "
            "gets the same permissions. If that key was stolen, choose another name"
        )
