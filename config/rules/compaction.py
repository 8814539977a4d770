"""Warns if nothing compacts. etcd keeps every revision until it or a client compacts."""

from etcd_cluster.config.spec import KUBERNETES_CLIENT, ClusterSpec

NOTHING_COMPACTS = (
    "settings.auto_compaction is not set, and `clients` has no Kubernetes API server. "
    "Unless another client compacts, the database grows until it is full. "
    "Write `auto_compaction: {mode: periodic, retention: 1h}` in `settings`. "
    f"If Kubernetes uses this cluster, add {KUBERNETES_CLIENT} to `clients` instead"
)


def compaction_warnings(spec: ClusterSpec) -> list[str]:
    """Return a warning if `clients` is set, but neither Kubernetes nor etcd itself compacts."""
    if spec.etcd_settings.auto_compaction or not spec.clients or _has_kubernetes(spec):
        return []
    return [NOTHING_COMPACTS]


def _has_kubernetes(spec: ClusterSpec) -> bool:
    clients = spec.clients.values()
    if KUBERNETES_CLIENT in spec.clients or any(client.kind == "kubeadm" for client in clients):
        return True
    # Every stack has this certificate by default, even one that only serves Patroni.
    has_certificate = spec.kubernetes_client == KUBERNETES_CLIENT
    return has_certificate and not any(client.gateway for client in clients)
