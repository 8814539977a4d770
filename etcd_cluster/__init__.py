"""TLS-secured etcd clusters on libvirt VMs or SSH hosts, created and operated with Pulumi."""

from importlib import import_module
from typing import TYPE_CHECKING

from etcd_cluster.version import VERSION

if TYPE_CHECKING:
    from etcd_cluster.components.arguments import ClusterArgs, LibvirtMemberArgs, SshMemberArgs
    from etcd_cluster.components.engine.exit_code import exit_on_error
    from etcd_cluster.components.program import Cluster
    from etcd_cluster.components.stack_cluster import EtcdCluster

__all__ = [
    "VERSION",
    "Cluster",
    "ClusterArgs",
    "EtcdCluster",
    "LibvirtMemberArgs",
    "SshMemberArgs",
    "exit_on_error",
]

_MODULES = {
    "Cluster": "program",
    "EtcdCluster": "stack_cluster",
    "exit_on_error": "engine.exit_code",
}

if not TYPE_CHECKING:  # hidden from type checkers, which would accept any misspelled name

    def __getattr__(name: str) -> object:
        # Operations import this package too, and must not wait for the import of Pulumi's SDK.
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        module = _MODULES.get(name, "arguments")
        globals()[name] = getattr(import_module(f"etcd_cluster.components.{module}"), name)
        return globals()[name]
