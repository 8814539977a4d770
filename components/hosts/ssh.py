"""An existing host: Pulumi creates no machine, and uninstalls etcd when the member leaves.

In a replacement, Pulumi first deletes the resources that use an output of the replaced one, and all
others at the end of the run. So the identity of the host is an output of `vacate`: the member
leaves and stops before etcd is uninstalled.
"""

from collections.abc import Callable
from dataclasses import replace

import pulumi

from etcd_cluster.components.bridge.local_commands import local_command, subcommand_line
from etcd_cluster.components.bridge.operation_input import DesiredInput, member_input
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.hosts.logins import host_login
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.late import is_new_machine
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.environments.edits import recorded_values
from etcd_cluster.state.recorded import MEMBERSHIP, VACATE, RecordedMember

LOGIN_KEYS = ("address", "ssh_address", "host_key")


class ExistingHost(Component):
    """A user-provided host, with the resource that uninstalls etcd from it when it is deleted."""

    host: SshTarget

    def __init__(
        self,
        member: str,
        late: LateSpec,
        state: RecordedState,
        common: DesiredInput,
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        spec = late.spec
        super().__init__("etcd:hosts:Existing", f"{spec.name}-{member}", opts)
        target = ssh_target(member, late, machine_identity(late, member, state))
        on_leave = spec.configuration.on_leave
        desired = replace(common, members=[member_input(target)], on_leave=on_leave)
        rebuild = first_rebuild(member, spec, state)
        data_identity = pulumi.Output.concat(target.identity, f" {rebuild}" if rebuild else "")
        uninstall = local_command(
            f"{spec.name}-{member}{VACATE}",
            stdin=desired.as_stdin(),
            delete=subcommand_line("vacate", member),
            triggers=[target.identity],
            opts=self.child(),
        )
        # In a replacement, Pulumi deletes dependent resources first only if they depend on an
        # output. So both identities use an output of this resource, one that a preview knows: the
        # member leaves, and is stopped, before etcd is uninstalled.
        self.host = replace(
            target,
            identity=uninstall.urn.apply(lambda _: target.identity),
            data_identity=uninstall.urn.apply(lambda _: data_identity),
            resources=(uninstall,),
        )
        self.register_outputs({})


def ssh_target(member: str, late: LateSpec, identity: pulumi.Output[str]) -> SshTarget:
    """Return the SSH target of a member. Each of its values depends only on the Outputs it uses."""
    spec = late.spec
    declared = _declared(spec, member)

    def own(read: Callable[[SshMember], str], *keys: str) -> pulumi.Output[str]:
        places = [("members", member, key) for key in keys]
        return late.value(lambda known: read(_declared(known, member)), *places)

    login = host_login(
        late,
        ("members", member),
        lambda known: _declared(known, member),
        address=own(lambda known: known.login_address, "address", "ssh_address"),
    )
    return SshTarget(
        **vars(login),
        name=member,
        member_address=own(lambda known: str(known.address), "address"),
        identity=identity,
        data_identity=identity,
        patience=int(spec.limits.boot if is_new_machine(declared) else spec.limits.connect),
    )


def machine_identity(late: LateSpec, member: str, state: RecordedState) -> pulumi.Output[str]:
    """Return the string that identifies a member's machine: its `machine_id`, or its host key.

    A host key alone may not reveal a new machine, because a Pulumi resource that generates the key
    also gives it to the replacement. Without `machine_id`, the string therefore includes the
    address if that is an Output whose value has changed.

    CRITICAL: for the same reason, without `machine_id` the result depends on the address Outputs.
    This dependency makes the member leave the cluster before Pulumi deletes its machine.
    """
    has_id = _declared(late.spec, member).machine_id is not None
    places = [("members", member, key) for key in (["machine_id"] if has_id else LOGIN_KEYS)]
    recorded = recorded_member(member, state)

    def identity(spec: ClusterSpec) -> str:
        declared = _declared(spec, member)
        if has_id or not recorded:
            return declared.machine
        at_address = f"{declared.machine} at {declared.address}"
        is_late = late.is_late(("members", member, "address"))
        has_moved = is_late and recorded.address != str(declared.address)
        if has_moved or recorded.host_identity == at_address:
            return at_address
        return declared.machine

    return late.value(identity, *places)


def first_rebuild(member: str, spec: ClusterSpec, state: RecordedState) -> int:
    """Return the member's `rebuild` counter as it was when the member was added on its host.

    The trigger of the member's `join` command contains this value, not the current one. So
    incrementing `rebuild` does not make Pulumi replace that command and remove the member. The
    rollout rebuilds the member instead.
    """
    triggers = state.command(f"-{member}{MEMBERSHIP}").outputs.get("triggers")
    recorded = recorded_member(member, state)
    if not recorded:
        return spec.members[member].rebuild
    if not triggers:  # an interrupted destroy has deleted the command, and the member has its data
        applied = (recorded_values(state.last) or {}).get(("members", member, "rebuild"))
        return int(applied.text) if applied else spec.members[member].rebuild
    number = triggers[0].removeprefix(recorded.host_identity).strip()
    return int(number) if number.isdecimal() else 0


def recorded_member(member: str, state: RecordedState) -> RecordedMember | None:
    """Return an SSH member's host details from the stack's state, or None if it has none."""
    desired = state.recorded_input(f"-{member}{VACATE}")
    return next(iter(desired.members), None)


def _declared(spec: ClusterSpec, member: str) -> SshMember:
    declared = spec.members[member]
    assert isinstance(declared, SshMember)  # noqa: S101  only these have an ExistingHost
    return declared
