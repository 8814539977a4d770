"""Checks hosts before anything is installed on them."""

from collections.abc import Mapping
from dataclasses import replace

import pulumi

from etcd_cluster.components.bridge.local_commands import local_command, subcommand_line
from etcd_cluster.components.bridge.operation_input import (
    DesiredInput,
    input_with_networks,
    member_input,
    preflight_input,
)
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.hosts.installed import HostInstallation
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.config.spec import ClusterSpec


class Preflight(Component):
    """One preflight command per member.

    No command waits for all machines, because machines are replaced one at a time.
    """

    hosts: dict[str, SshTarget]  # everything that is installed on them waits for their check

    def __init__(
        self,
        spec: ClusterSpec,
        hosts: Mapping[str, SshTarget],
        installed: Mapping[str, HostInstallation],
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:hosts:Preflight", f"{spec.name}-preflight", opts)
        # CRITICAL: no identities of machines here, as for memberships: the next machine waits for
        # the guard of this one.
        members = [member_input(hosts[name]).without_identity() for name in sorted(hosts)]
        desired = replace(
            input_with_networks(spec),
            members=members,
            preflight=preflight_input(spec),
            adopt=spec.adopt,
        )
        self.hosts = {}
        for name, host in hosts.items():
            check = self._create_check(host, desired, installed[name])
            self.hosts[name] = replace(host, resources=(*host.resources, check))
        self.register_outputs({})

    def _create_check(
        self, host: SshTarget, desired: DesiredInput, installed: HostInstallation
    ) -> pulumi.Resource:
        limits = replace(desired.limits, connect=float(host.patience))  # a new machine boots first
        return local_command(
            f"{desired.cluster}-{host.name}-preflight",
            stdin=replace(desired, limits=limits).as_stdin(),
            create=subcommand_line("preflight", host.name),
            update=subcommand_line("preflight", host.name, "--again"),
            triggers=[installed.preflight_trigger()],
            opts=self.child(depends_on=list(host.resources), hooks=host.boot_hooks),
        )
