"""An existing host: Pulumi creates no machine, and uninstalls etcd when the member leaves."""

from dataclasses import replace

import pulumi

from etcd_cluster.components.component import Component
from etcd_cluster.components.operation import command_line, local_command
from etcd_cluster.components.operation_input import DesiredInput, member_input
from etcd_cluster.config.spec import ClusterSpec, SshMember
from etcd_cluster.remote.host import JumpTarget, SshTarget


class ExistingHost(Component):
    """The host, and the resource `vacate`, whose `delete` uninstalls etcd as the last step."""

    host: SshTarget

    def __init__(
        self,
        member: str,
        declared: SshMember,
        spec: ClusterSpec,
        common: DesiredInput,
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:hosts:Existing", f"{spec.name}-{member}", opts)
        target = ssh_target(member, declared, spec)
        desired = replace(common, members=[member_input(target)], on_leave=spec.on_leave)
        uninstall = local_command(
            f"{spec.name}-{member}-vacate",
            stdin=desired.as_stdin(),
            delete=command_line("vacate", member),
            triggers=[declared.machine],
            opts=self.child(),
        )
        # In a replacement, Pulumi deletes dependent resources first only if they depend on an
        # output. So both identities use an output of this resource, one that a preview knows: the
        # member leaves, and is stopped, before etcd is uninstalled.
        self.host = replace(
            target,
            identity=uninstall.urn.apply(lambda _: target.identity),
            data_identity=uninstall.urn.apply(lambda _: target.data_identity),
            resources=(uninstall,),
        )
        self.register_outputs({})


def ssh_target(member: str, declared: SshMember, spec: ClusterSpec) -> SshTarget:
    """The host. Another host key means another machine, unless `former_host_key` is set."""
    key = spec.ssh.private_key
    data_identity = declared.machine
    if declared.rebuild:
        data_identity += f" {declared.rebuild}"
    return SshTarget(
        name=member,
        address=declared.login_address,
        member_address=str(declared.address),
        port=declared.port,
        user=declared.user,
        host_key=declared.host_key,
        private_key=key.get_secret_value() if key else None,
        jump=_jump_target(declared, spec),
        identity=declared.machine,
        data_identity=data_identity,
        patience=int(spec.limits.connect),
    )


def _jump_target(declared: SshMember, spec: ClusterSpec) -> JumpTarget | None:
    jump = declared.jump or spec.ssh.jump
    if jump is None:
        return None
    return JumpTarget(
        address=str(jump.address), port=jump.port, user=jump.user, host_key=jump.host_key
    )
