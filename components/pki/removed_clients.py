"""Warns if a client gets the name of a removed one, whose private key may have been stolen.

etcd identifies a client by name, so the old key would get the permissions of the new client.
"""

from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.authorities import Rotation


def record_removed_clients(spec: ClusterSpec, memory: Memory, phase: Rotation) -> None:
    """Store the removed clients whose certificates members still accept. Warn if one returns."""
    last = memory.last
    generations = {name: max(map(int, ends)) for name, ends in last.client_copies.items()}
    oldest = phase.trust("client").trusted[0]
    valid = {
        name: generation
        for name, generation in {**last.removed_clients, **generations}.items()
        if generation >= oldest
    }
    configured = set(spec.certificates.client_names)
    if removed := {name: valid[name] for name in sorted(valid.keys() - configured)}:
        memory.outputs["removed_clients"] = removed
    returning = configured.intersection(valid, last.removed_clients)
    if returning and spec.configuration.authentication:
        messages.warn(
            f"an earlier client had this name: {', '.join(sorted(returning))}. Its private key "
            "gets the same permissions. If that key was stolen, choose another name"
        )
