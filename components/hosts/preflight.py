"""Checks hosts before anything is installed on them."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pulumi

from etcd_cluster.components import operation
from etcd_cluster.components.component import Component
from etcd_cluster.components.hosts.installed import HostInstallation
from etcd_cluster.components.operation import preflight_input
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.remote.host import SshTarget


class Preflight(Component):
    """One check for each member: machines are replaced one at a time, so no check may wait for all machines."""

    hosts: dict[str, SshTarget]  # everything that is installed on them waits for their check

    def __init__(
        self,
        spec: ClusterSpec,
        cluster: dict[str, Any],
        hosts: Mapping[str, SshTarget],
        installed: Mapping[str, HostInstallation],
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:hosts:Preflight", f"{spec.name}-preflight", opts)
        self.spec, self._installed = spec, installed
        # CRITICAL: no identities of machines here, as for memberships: the next machine waits for this one's guard.
        targets = [operation.target(hosts[name]) | {"host_identity": ""} for name in sorted(hosts)]
        self.hosts = {
            name: replace(
                host,
                resources=(
                    *host.resources,
                    self._check(host, cluster | preflight_input(spec), targets),
                ),
            )
            for name, host in hosts.items()
        }
        self.register_outputs({})

    def _check(
        self, host: SshTarget, cluster: dict[str, Any], targets: list[dict[str, Any]]
    ) -> pulumi.Resource:
        limits = cluster["limits"] | {"connect": float(host.patience)}  # a new machine boots first
        return operation.local_command(
            f"{self.spec.name}-{host.name}-preflight",
            stdin=operation.targets(cluster | {"limits": limits}, targets),
            create=operation.command_line("preflight", host.name),
            update=operation.command_line("preflight", host.name, "--again"),
            triggers=[self._installed[host.name].preflight_trigger()],
            opts=self.child(depends_on=list(host.resources)),
        )
