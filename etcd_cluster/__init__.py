"""TLS-secured etcd clusters on libvirt VMs or SSH hosts, created and operated with Pulumi."""

from typing import TYPE_CHECKING, Any

from etcd_cluster.version import VERSION

if TYPE_CHECKING:
    from etcd_cluster.components.program import EtcdCluster

__all__ = ["VERSION", "EtcdCluster"]


def __getattr__(name: str) -> Any:  # noqa: ANN401  what a module can have
    # Operations import this package too, and must not wait for the import of Pulumi's SDK.
    if name == "EtcdCluster":
        from etcd_cluster.components.program import EtcdCluster  # noqa: PLC0415

        return EtcdCluster
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
