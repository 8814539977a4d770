"""The logins of recorded members, with the values of the current configuration.

If the keys of a cluster are arguments in a program, the state has the newest values that exist.

The schema of the configuration is slow to import, so this module does not import it at run time.
"""

from collections.abc import Collection, Iterable, Sequence
from typing import TYPE_CHECKING

from pydantic import SecretStr

from etcd_cluster.operations.state.desired import Desired, DesiredMember, SshAccess
from etcd_cluster.operations.state.subject import is_in_program

if TYPE_CHECKING:
    from etcd_cluster.config.hosts import Jump
    from etcd_cluster.config.spec import ClusterSpec


def read_current_spec(desired: Desired) -> "ClusterSpec | None":
    """The configuration in the file of the stack; None if that does not describe this cluster."""
    if is_in_program(desired):
        return None
    from etcd_cluster.operations.stack.current_config import read_spec  # noqa: PLC0415

    return read_spec(desired.stack, desired.cluster)


def with_recorded_login(member: DesiredMember, records: Sequence[DesiredMember]) -> DesiredMember:
    """The member with the newest login to its machine. `records` ends with the newest one.

    No run updates the record of a member that has left the program. But all existing hosts have
    one private key, so that of the newest record counts.
    """
    if member.data_volume or not records:
        return member
    login = member.host
    for record in records:
        if record.name == member.name and record.host.host_key == login.host_key:
            login = record.host
    key = {"private_key": records[-1].host.private_key}
    jump = login.jump and login.jump.model_copy(update=key)
    return member.model_copy(update={"host": login.model_copy(update={**key, "jump": jump})})


def with_configured_host_key(member: DesiredMember, spec: "ClusterSpec") -> DesiredMember:
    """The member with the configured host key, if its address is the same.

    Without quorum, `pulumi up` is refused before it records the key of a reinstalled host.
    """
    declared = spec.members.get(member.name)
    if member.data_volume or declared is None or declared.kind != "ssh":
        return member
    if str(declared.address) != str(member.address):
        return member
    login = member.host.model_copy(update={"host_key": declared.host_key})
    return member.model_copy(update={"host": login})


def with_configured_logins(
    members: Iterable[DesiredMember], spec: "ClusterSpec", replaced: Collection[str]
) -> list[DesiredMember]:
    """The members with the configured logins. The `replaced` ones keep their former machines."""
    current = []
    for recorded in members:
        member = recorded if recorded.name in replaced else with_configured_host_key(recorded, spec)
        current.append(member.model_copy(update={"host": configured_login(member, spec)}))
    return current


def configured_login(member: DesiredMember, spec: "ClusterSpec") -> SshAccess:
    """The login for the host of a member, from the configuration.

    A member that is not in the configuration any more keeps its recorded user and port.
    VMs keep the recorded login, because Pulumi creates their key.
    """
    login = member.host
    if member.data_volume:
        return login
    declared = spec.members.get(member.name)
    jump = spec.ssh.jump
    if declared is not None and declared.kind == "ssh" and declared.host_key == login.host_key:
        same_machine = {
            "address": declared.login_address,
            "user": declared.user,
            "port": declared.port,
            "jump": None,
        }
        login = login.model_copy(update=same_machine)
        jump = declared.jump or jump
    private_key = spec.ssh.private_key
    jump_login = jump_access(jump, private_key)
    if jump_login is None and login.jump is not None:
        jump_login = login.jump.model_copy(update={"private_key": private_key})
    return login.model_copy(update={"private_key": private_key, "jump": jump_login})


def jump_access(jump: "Jump | None", private_key: SecretStr | None) -> SshAccess | None:
    """The login to a configured jump host; None without one."""
    if jump is None:
        return None
    return SshAccess(
        address=str(jump.address),
        port=jump.port,
        user=jump.user,
        host_key=jump.host_key,
        private_key=private_key,
    )
