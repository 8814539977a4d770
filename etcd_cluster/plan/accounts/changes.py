"""Plans the steps that turn etcd's current users into the desired ones. Pure."""

from collections.abc import Iterable

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.accounts.steps import (
    ChangePassword,
    DropPassword,
    GiveRights,
    RecreateUser,
    TakeRights,
)
from etcd_cluster.state.accounts import (
    NO_END,
    READ,
    READ_AND_WRITE,
    ROOT,
    WRITE,
    Accounts,
    ObservedAccounts,
    Permission,
    desired_permissions,
    own_role,
)
from etcd_cluster.state.desired import Desired, DesiredUser

KIND_ARGUMENTS = {READ: "read", WRITE: "write", READ_AND_WRITE: "readwrite"}
ROOT_USER = DesiredUser(name=ROOT, has_all=True)


def plan_grants(
    accounts: Accounts, desired: Desired, passwordless: Iterable[str] = ()
) -> list[GiveRights]:
    """Plan to add missing etcd users and permissions, and to recreate `passwordless` users."""
    users = (ROOT_USER, *desired.users)
    grants = [_plan_grant(accounts, user) for user in users]
    renewals = [plan_renewal(user) for user in users if user.name in passwordless]
    return [*filter(None, grants), *renewals]


def plan_renewal(user: DesiredUser) -> RecreateUser:
    """Plan to delete and recreate a user, because etcd cannot add or remove a user's password."""
    requests = [f"user delete -- {user.name}", _add_user(user)]
    requests += [f"user grant-role -- {user.name} {role}" for role in _desired_roles(user)]
    text = f"set the password of {user.name}"
    return RecreateUser(user=user.name, text=text, requests=tuple(requests))


def plan_passwords(
    observed: ObservedAccounts, desired: Desired
) -> list[ChangePassword | DropPassword]:
    """Plan to set the configured passwords of etcd users, and to invalidate all other passwords.

    Each step changes a password with a single request. The user is not deleted and recreated, so it
    exists at all times.
    """
    changes = [
        ChangePassword(user=name, text=f"set the password of {name}", requests=_passwd(name))
        for name in observed.wrong_passwords
        if name not in observed.passwordless
    ]
    # Clients of an adopted cluster may need these passwords while they use former certificates.
    drops = [
        DropPassword(user=name, text=f"remove the password of {name}", requests=_passwd(name))
        for name in (() if desired.adopt else observed.stray_passwords)
    ]
    return [*drops, *changes]


def _passwd(name: str) -> tuple[str]:
    return (f"user passwd --interactive=false -- {name}",)


def plan_revocations(
    accounts: Accounts, desired: Desired, *, deletes_others: bool = False
) -> list[TakeRights]:
    """Plan the steps that revoke extra permissions and delete removed users.

    Users that were never in the configuration are kept, unless `deletes_others` is set.
    """
    revocations = [_plan_revocation(accounts, user) for user in desired.users]
    unwanted = accounts.own_users - {user.name for user in desired.users}
    if deletes_others:
        unwanted.update(accounts.other_users(desired))
    deletions = [plan_deletion(accounts, name) for name in sorted(unwanted)]
    return [*filter(None, revocations), *deletions]


def _desired_roles(user: DesiredUser) -> list[str]:
    own = [] if user.name == ROOT else [own_role(user.name)]
    return [*own, ROOT] if user.has_all else own


def _add_user(user: DesiredUser) -> str:
    login = "--interactive=false" if user.gateway else "--no-password"
    return f"user add {login} -- {user.name}"


def _plan_grant(accounts: Accounts, user: DesiredUser) -> GiveRights | None:
    role = own_role(user.name)
    has_now = accounts.roles.get(role, ())
    wanted = desired_permissions(user)
    missing = [one for one in wanted if one not in has_now and _with_write(one) not in has_now]
    new_roles = [
        one for one in _desired_roles(user) if one not in accounts.users.get(user.name, ())
    ]
    requests = []
    # The role comes first, because it marks the user as managed by this program.
    if role in new_roles and role not in accounts.roles:
        requests.append(f"role add -- {role}")
    requests += [_grant_permission(role, permission) for permission in missing]
    if user.name not in accounts.users:
        requests.append(_add_user(user))
    requests += [f"user grant-role -- {user.name} {name}" for name in new_roles]
    if not requests:
        return None
    rights = "all permissions" if user.has_all else _rights_text(wanted if new_roles else missing)
    reason = "for the tools on the hosts" if user.name == ROOT else ""
    text = f"give {user.name} {rights}"
    return GiveRights(user=user.name, text=text, requests=tuple(requests), reason=reason)


def _plan_revocation(accounts: Accounts, user: DesiredUser) -> TakeRights | None:
    role = own_role(user.name)
    wanted = desired_permissions(user)
    by_range = {(permission.key, permission.end): permission for permission in wanted}
    requests = []
    lost = []
    for permission in accounts.roles.get(role, ()):
        kept = by_range.get((permission.key, permission.end))
        if kept is None:
            requests.append(_revoke_permission(role, permission))
            lost.append(permission)
        elif kept.kind == READ and permission.kind == READ_AND_WRITE:
            requests.append(_grant_permission(role, kept))  # it replaces the previous permission
            lost.append(copy_with(permission, kind=WRITE))
    texts = [_rights_text(lost)] if lost else []
    ends_reading = not all(_stays_readable(permission, user) for permission in lost)
    for other in accounts.users.get(user.name, ()):
        if other not in _desired_roles(user):
            requests.append(f"user revoke-role -- {user.name} {other}")
            texts.append(_role_text(accounts, other))
            granted = accounts.roles.get(other, ())
            ends_reading |= other == ROOT or not all(_stays_readable(one, user) for one in granted)
    if not requests:
        return None
    text = f"revoke from {user.name} {', and '.join(texts)}"
    return TakeRights(
        user=user.name, text=text, requests=tuple(requests), ends_reading=ends_reading
    )


def _stays_readable(permission: Permission, user: DesiredUser) -> bool:
    """Return whether the configuration lets the user read all keys of this permission."""
    return user.has_all or any(map(permission.is_below, (*user.read, *user.write)))


def plan_deletion(accounts: Accounts, name: str) -> TakeRights:
    """Plan to delete an etcd user and the role that this tool created for it, where they exist."""
    requests = [f"user delete -- {name}"] if name in accounts.users else []
    if own_role(name) in accounts.roles:
        requests.append(f"role delete -- {own_role(name)}")
    text = f"delete the user {name}"
    if accounts.is_root(name):
        text += ", with all permissions"
    elif permissions := accounts.permissions(name):
        text += f", with {_rights_text(permissions)}"
    return TakeRights(user=name, text=text, requests=tuple(requests))


def _with_write(permission: Permission) -> Permission:
    return copy_with(permission, kind=READ_AND_WRITE)


def _grant_permission(role: str, permission: Permission) -> str:
    kind = KIND_ARGUMENTS[permission.kind]
    return f"role grant-permission -- {role} {kind} {permission.key} {permission.end}"


def _revoke_permission(role: str, permission: Permission) -> str:
    """Return the etcdctl arguments that revoke a permission.

    Arguments cannot contain a NUL byte. A NUL key becomes an empty argument, as etcdctl expects.
    """
    if permission.end == NO_END:
        return f"role revoke-permission --from-key -- {role} {permission.key}"
    return f"role revoke-permission -- {role} {permission.key} {permission.end}".rstrip()


def _rights_text(permissions: Iterable[Permission]) -> str:
    rights = [f"to {permission.verb} {permission.keys}" for permission in permissions]
    return f"the permission {', and '.join(rights)}"


def _role_text(accounts: Accounts, role: str) -> str:
    if role == ROOT:
        return "the role root, which has all permissions"
    permissions = accounts.roles.get(role)
    granted = _rights_text(permissions) if permissions else "no permissions"
    return f"the role {role}, which has {granted}"
