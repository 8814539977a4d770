"""Updates a desired state that Pulumi recorded in an earlier run.

Pulumi runs the commands for one member with the values from when it recorded them. Since then,
members may have joined or left, logins may have changed, and the machine may have been deleted.
"""

from typing import TYPE_CHECKING, Any

from pydantic import SecretStr

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.client_hosts import (
    with_client_hosts_of,
    with_configured_clients,
    with_former_client_hosts,
)
from etcd_cluster.operations.stack.former_hosts import read_other_members, with_program_logins
from etcd_cluster.operations.stack.logins import (
    read_current_spec,
    with_configured_host_key,
    with_configured_login,
)
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.subject import is_in_program

if TYPE_CHECKING:
    from etcd_cluster.config.spec import ClusterSpec


def refresh_logins(desired: Desired, name: str) -> Desired:
    """The desired state with what the configuration has now."""
    if is_in_program(desired):
        return _with_program_logins(desired)
    spec = read_current_spec(desired)
    return desired if spec is None else with_configuration(desired, name, spec)


def refresh_for_leave(desired: Desired, name: str) -> Desired:
    """The desired state with current logins, and with the host keys of reinstalled hosts."""
    spec = read_current_spec(desired)
    desired = _refresh_from_stack(desired, name, all_members=False)
    if spec is None:
        return desired
    desired = with_configuration(_with_configured_host_keys(desired, name, spec), name, spec)
    desired = with_configured_clients(desired, spec, drops_hosts=True)
    return desired.model_copy(update={"unconfigured": _unconfigured_members(desired, spec)})


def refresh_all_members(desired: Desired, name: str, *, keep_own_login: bool = False) -> Desired:
    """The desired state of one member, with current logins and with all other members."""
    spec = read_current_spec(desired)
    desired = _refresh_from_stack(desired, name, all_members=True, keep_own_login=keep_own_login)
    return desired if spec is None else with_configuration(desired, name, spec)


def refresh_for_restore(desired: Desired) -> tuple[Desired, tuple[DesiredMember, ...]]:
    """The updated desired state of a restore, and the former members that the stack still has.

    A run that was refused may have recorded fewer members.
    Those that are in the configuration again are members.
    """
    if is_in_program(desired):
        desired = _with_program_logins(desired)
    names = {member.name for member in desired.members}
    addresses = {member.address for member in desired.members}
    others = read_other_members(desired)
    # A record with the address of a member is that member under a former name.
    everyone = desired.with_members(other for other in others if other.address not in addresses)
    everyone = with_former_client_hosts(everyone)
    spec = read_current_spec(desired)
    unconfigured: tuple[str, ...] = ()
    if spec:
        everyone = _with_configured_host_keys(everyone, "", spec)
        everyone = with_configuration(everyone, "", spec)
        everyone = with_configured_clients(everyone, spec, drops_hosts=False)
        unconfigured = _unconfigured_members(everyone, spec)
        names.update(spec.members)
    members = tuple(member for member in everyone.members if member.name in names)
    former = tuple(member for member in everyone.members if member.name not in names)
    return everyone.model_copy(update={"members": members, "unconfigured": unconfigured}), former


def _unconfigured_members(desired: Desired, spec: "ClusterSpec") -> tuple[str, ...]:
    return tuple(member.name for member in desired.members if member.name not in spec.members)


def _with_program_logins(desired: Desired) -> Desired:
    """The desired state with the newest logins; the same if the stack cannot be read."""
    try:
        cluster = export.own_cluster(desired, export.export_stack(desired.stack))
    except OperationError:
        return desired
    members = with_program_logins(desired, desired.members, cluster)
    return desired.model_copy(update={"members": members})


def _refresh_from_stack(
    desired: Desired, name: str, *, all_members: bool, keep_own_login: bool = False
) -> Desired:
    try:
        exported = export.export_stack(desired.stack)
    except OperationError as error:
        # For example, the passphrase was typed and is not in the environment.
        return desired.model_copy(update={"export_error": str(error)})
    return with_newest_state(
        desired, name, exported, all_members=all_members, keep_own_login=keep_own_login
    )


def _with_configured_host_keys(desired: Desired, leaving: str, spec: "ClusterSpec") -> Desired:
    """The desired state with the configured host keys.

    The leaving member keeps its recorded key: it leaves its former machine,
    and must not change the new one.
    """
    members = []
    for member in desired.members:
        if member.name == leaving:
            members.append(member)
        else:
            members.append(with_configured_host_key(member, spec))
    return desired.model_copy(update={"members": tuple(members)})


def with_configuration(desired: Desired, name: str, spec: "ClusterSpec") -> Desired:
    """The desired state with the configured logins, and the release for the member's next join."""
    members = tuple(with_configured_login(member, spec) for member in desired.members)
    returning = str(spec.version) if name in spec.members else ""
    store_login = SecretStr(spec.backup.login_file if spec.backup else "")
    return desired.model_copy(
        update={"members": members, "returning": returning, "store_login": store_login}
    )


def with_newest_state(
    desired: Desired,
    name: str,
    exported: dict[str, Any],
    *,
    all_members: bool,
    keep_own_login: bool = False,
) -> Desired:
    """The desired state, updated from the output of `pulumi stack export --show-secrets`.

    `all_members` adds all other members. Without it, the list of members stays as it was:
    a leaving member must not wait for members that join later.
    `keep_own_login` is for a command whose own login is newer than the one in the state.
    """
    own = desired.target(name)
    vm_deleted = _is_vm_deleted(own, exported)
    cluster = export.own_cluster(desired, exported)
    newest = export.newest_desired(cluster)
    if newest is None:
        return desired.model_copy(update={"vm_deleted": vm_deleted})
    if all_members:
        if not keep_own_login:
            own = _with_newest_login(own, newest, same_host_key=True)
        others = [member for member in newest.members if member.name != name]
        members = (own, *others)
    else:
        members = tuple(
            _with_newest_login(member, newest, same_host_key=member is own)
            for member in desired.members
        )
    if not keep_own_login:
        members = with_program_logins(desired, members, cluster)
    return with_client_hosts_of(newest, desired).model_copy(
        update={"members": members, "known_cluster": newest.known_cluster, "vm_deleted": vm_deleted}
    )


def _is_vm_deleted(member: DesiredMember, exported: dict[str, Any]) -> bool:
    if not member.data_volume or not member.host_identity:
        return False
    ids = export.resource_ids(exported)
    return bool(ids) and member.host_identity not in ids


def _with_newest_login(
    member: DesiredMember, newest: Desired, *, same_host_key: bool
) -> DesiredMember:
    """The member with its newest login, if that is for the same address.

    With `same_host_key`, the login must also have the same host key.
    """
    record = next((other for other in newest.members if other.name == member.name), None)
    if record is None or record.address != member.address:
        return member
    if same_host_key and record.host.host_key != member.host.host_key:
        return member
    return member.model_copy(update={"host": record.host})
