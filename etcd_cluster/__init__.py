"""TLS-secured etcd clusters on libvirt VMs or SSH hosts, created and operated with Pulumi."""

from typing import TYPE_CHECKING

from etcd_cluster.version import VERSION

if TYPE_CHECKING:
    from etcd_cluster.components.program import Cluster
    from etcd_cluster.components.stack_cluster import EtcdCluster

__all__ = ["VERSION", "Cluster", "EtcdCluster"]

if not TYPE_CHECKING:  # a type checker would accept every misspelt name

    def __getattr__(name: str) -> type:
        # Operations import this package too, and must not wait for the import of Pulumi's SDK.
        if name == "Cluster":
            from etcd_cluster.components.program import Cluster  # noqa: PLC0415

            return Cluster
        if name == "EtcdCluster":
            from etcd_cluster.components.stack_cluster import EtcdCluster  # noqa: PLC0415

            return EtcdCluster
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
