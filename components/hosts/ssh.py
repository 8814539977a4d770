"""An existing host: Pulumi creates no machine, and uninstalls etcd when the member leaves."""

from dataclasses import replace
from typing import Any

import pulumi

from etcd_cluster.components import operation
from etcd_cluster.components.component import Component
from etcd_cluster.config.spec import ClusterSpec, SshMember
from etcd_cluster.remote.host import JumpTarget, SshTarget


class Existing(Component):
    """The host, and the resource `vacate`: its `delete` uninstalls etcd, and is the last step on this host."""

    host: SshTarget

    def __init__(
        self,
        member: str,
        declared: SshMember,
        spec: ClusterSpec,
        cluster: dict[str, Any],
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:hosts:Existing", f"{spec.name}-{member}", opts)
        described = ssh_target(member, declared, spec)
        uninstall = operation.local_command(
            f"{spec.name}-{member}-vacate",
            stdin=operation.targets(
                cluster | {"on_leave": spec.on_leave}, [operation.target(described)]
            ),
            delete=operation.command_line("vacate", member),
            triggers=[declared.machine],
            opts=self.child(),
        )
        # In a replacement, Pulumi deletes dependent resources first only if they depend on an output. So both
        # identities use an output of this resource, one that a preview knows: the member leaves, and is stopped, before
        # etcd is uninstalled.
        self.host = replace(
            described,
            identity=uninstall.urn.apply(lambda _: described.identity),
            data_identity=uninstall.urn.apply(lambda _: described.data_identity),
            resources=(uninstall,),
        )
        self.register_outputs({})


def ssh_target(member: str, declared: SshMember, spec: ClusterSpec) -> SshTarget:
    """The host. Another host key means another machine, unless `former_host_key` is set."""
    key, jump = spec.ssh.private_key, declared.jump or spec.ssh.jump
    return SshTarget(
        name=member,
        address=declared.login_address,
        member_address=str(declared.address),
        port=declared.port,
        user=declared.user,
        host_key=declared.host_key,
        private_key=key.get_secret_value() if key else None,
        jump=JumpTarget(
            address=str(jump.address), port=jump.port, user=jump.user, host_key=jump.host_key
        )
        if jump
        else None,
        identity=declared.machine,
        data_identity=f"{declared.machine} {declared.rebuild}"
        if declared.rebuild
        else declared.machine,
        patience=int(spec.limits.connect),
    )
