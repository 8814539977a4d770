"""Updates the desired state of commands for one member. Pulumi runs them with the values from when it recorded them.

Since then members may have joined or left, logins may have changed, and the machine may have been deleted.
"""

from typing import TYPE_CHECKING, Any

from pydantic import SecretStr

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.former_hosts import other_recorded_members
from etcd_cluster.operations.state.desired import Desired, DesiredMember

if TYPE_CHECKING:
    from etcd_cluster.config.spec import ClusterSpec

LOGINS = {"vacate", "last-backup"}  # commands that need only the current logins
WHOLE = {
    "guard",
    "shutdown",
}  # commands that get only their own member, but may need the others too


def refresh_desired(command: str, desired: Desired, name: str) -> Desired:
    """The updated desired state. It is not changed for commands that get the current one."""
    if command not in {"leave", *LOGINS, *WHOLE}:
        return desired
    from etcd_cluster.operations.stack.current_config import read_spec  # noqa: PLC0415  its schema is slow to import

    spec = read_spec(desired.stack, desired.cluster)
    if command not in LOGINS:
        try:
            exported = export.export_stack(desired.stack)
        except (
            OperationError
        ) as error:  # for example, the passphrase was typed and is not in the environment
            desired = desired.model_copy(update={"export_error": str(error)})
        else:
            desired = with_newest_state(
                desired, name, exported, whole=command in WHOLE, current=command == "guard"
            )
    if spec and command == "leave":  # it has to tell a reinstalled host from an unreachable one
        desired = _with_written_keys(desired, name, spec)
    return with_configuration(desired, name, spec) if spec else desired


def refresh_for_restore(desired: Desired) -> tuple[Desired, tuple[DesiredMember, ...]]:
    """The updated desired state of a restore, and the members that have left the configuration, but not the stack.

    A run that was refused may have recorded fewer members. Those that are in the configuration again are members.
    """
    from etcd_cluster.operations.stack.current_config import read_spec  # noqa: PLC0415

    names, addresses = (
        {one.name for one in desired.members},
        {one.address for one in desired.members},
    )
    try:
        besides = other_recorded_members(names, export.export_stack(desired.stack))
    except OperationError:
        besides = ()
    whole = desired.with_members(
        one for one in besides if one.address not in addresses
    )  # not under a former name
    spec = read_spec(desired.stack, desired.cluster)
    unconfigured: tuple[str, ...] = ()
    if spec:
        whole = with_configuration(_with_written_keys(whole, "", spec), "", spec)
        unconfigured = tuple(one.name for one in whole.members if one.name not in spec.members)
        names |= set(spec.members)
    members = tuple(one for one in whole.members if one.name in names)
    former = tuple(one for one in whole.members if one.name not in names)
    return whole.model_copy(update={"members": members, "unconfigured": unconfigured}), former


def _with_written_keys(desired: Desired, name: str, spec: "ClusterSpec") -> Desired:
    """The member `name` keeps its recorded key: it leaves its former machine, and must not change the new one."""
    from etcd_cluster.operations.stack.current_config import with_configured_host_key  # noqa: PLC0415

    members = tuple(
        target if target.name == name else with_configured_host_key(target, spec)
        for target in desired.members
    )
    return desired.model_copy(update={"members": members})


def with_configuration(desired: Desired, name: str, spec: "ClusterSpec") -> Desired:
    """The desired state with the configured logins, and with the release that the member uses when it joins again."""
    from etcd_cluster.operations.stack.current_config import configured_login  # noqa: PLC0415

    members = tuple(
        target.model_copy(update={"host": configured_login(target, spec)})
        for target in desired.members
    )
    returning = str(spec.version) if name in spec.members else ""
    store_login = SecretStr(spec.backup.login_file if spec.backup else "")
    return desired.model_copy(
        update={"members": members, "returning": returning, "store_login": store_login}
    )


def with_newest_state(
    desired: Desired, name: str, exported: dict[str, Any], *, whole: bool, current: bool = False
) -> Desired:
    """The desired state, updated from the output of `pulumi stack export --show-secrets`.

    `whole` adds all other members. Without it the list of members stays as it was: a leaving member must not wait for
    members that join later. `current` keeps the login of the own host, which is newer than the one in the state.
    """
    own = desired.target(name)
    existing = export.resource_ids(exported)
    vm_deleted = (
        own.data_volume
        and own.host_identity != ""
        and bool(existing)
        and own.host_identity not in existing
    )
    newest = export.newest_desired(exported)
    if newest is None:
        return desired.model_copy(update={"vm_deleted": vm_deleted})
    known = {target.name: target for target in newest.members}
    members = [
        _with_login(target, known.get(target.name, target), same=target is own)
        for target in desired.members
    ]
    if whole:
        itself = own if current else _with_login(own, known.get(name, own), same=True)
        members = [itself, *(target for target in newest.members if target.name != name)]
    return desired.model_copy(
        update={
            "members": tuple(members),
            "known_cluster": newest.known_cluster,
            "vm_deleted": vm_deleted,
        }
    )


def _with_login(target: DesiredMember, now: DesiredMember, *, same: bool) -> DesiredMember:
    """The member with its current login, if its address is the same; with `same`, only if the host key is too."""
    if now.address != target.address or (same and now.host.host_key != target.host.host_key):
        return target
    return target.model_copy(update={"host": now.host})
