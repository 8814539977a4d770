"""etcd's users and roles, and which certificates they lock out. Pure.

etcd uses the common name of a client certificate as the user name. Once `authentication` is
configured, the tools on the hosts connect as `root`. That user always exists while authentication
is on, so new members and foreign snapshots need no additional user for the tools.
"""

from collections.abc import Iterable, Mapping

from pydantic import Field

from etcd_cluster.advice.actions import UP, ByHand, SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.record import Record
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.state.desired import Desired, DesiredUser

ROOT = "root"  # the role with all permissions, and the user that authentication requires
# Prefix of the roles that this program adds, one per user. It identifies the users of previous
# configurations, even in a restored snapshot.
OWN_ROLE = "etcd-cluster:"
READ, WRITE, READ_AND_WRITE = 0, 1, 2  # as etcd numbers them
PERMISSION_VERBS = {READ: "read", WRITE: "write", READ_AND_WRITE: "read and write"}
ALL_PERMISSIONS = "all permissions"
NO_END = r"\x00"  # as the end of a range: all keys from its first one on
DENIALS = (
    "etcdserver: permission denied",
    "auth: permission denied",
    "user name is empty",
    "user name not found",
    "auth: user not found",
)
PAGE = manual_page("access")
DISABLE_AS_ROOT = fix_option(
    ByHand(
        task="disable_auth",
        text=with_commands("on the host of a member, run", "etcdctl --user root auth disable"),
    ),
    when="you have the password of etcd's user root",
)
UNLOCK = (
    DISABLE_AS_ROOT,
    fix_option(
        SetKey(key=("authentication",), value="false"),
        UP,
        when="you do not",
        note=f"To keep authentication on, follow {PAGE}.",
    ),
)


def escaped(raw: bytes) -> str:
    """Escape bytes as a single word that `printf %b` decodes."""
    return "".join(
        chr(byte) if ord("!") <= byte <= ord("~") and byte != ord("\\") else f"\\x{byte:02x}"
        for byte in raw
    )


def _prefix_end(prefix: str) -> str:
    return prefix[:-1] + escaped(bytes([ord(prefix[-1]) + 1]))


class Permission(Record):
    """A role's permission for one key or a range of keys."""

    kind: int
    key: str
    end: str = ""  # the first key after the range; empty for one key

    @classmethod
    def for_prefix(cls, kind: int, prefix: str) -> Permission:
        """Return the permission for all keys that begin with the prefix."""
        return cls(kind=kind, key=prefix, end=_prefix_end(prefix))

    def is_below(self, prefix: str) -> bool:
        """Return whether all keys of this permission begin with the prefix."""
        ends_within = self.end in {"", _prefix_end(prefix)} or self.end.startswith(prefix)
        return self.key.startswith(prefix) and ends_within

    @property
    def keys(self) -> str:
        """The etcd keys that this permission covers, as text such as "all keys"."""
        if not self.end:
            return f"the key {self.key}"
        if self.end == NO_END:
            return "all keys" if self.key == NO_END else f"all keys from {self.key} on"
        if self.end == _prefix_end(self.key):
            return self.key
        return f"the keys from {self.key} to {self.end}"

    @property
    def verb(self) -> str:
        """The allowed access, such as "read"."""
        return PERMISSION_VERBS.get(self.kind, "use")

    def __str__(self) -> str:
        """Format the permission, showing only its first key."""
        return f"{self.verb} {self.key!r}"


class Accounts(Record):
    """Users and roles."""

    users: Mapping[str, tuple[str, ...]] = Field(default={})  # with their roles
    roles: Mapping[str, tuple[Permission, ...]] = Field(default={})

    def is_root(self, user: str) -> bool:
        """Return whether the user has the root role."""
        return ROOT in self.users.get(user, ())

    def permissions(self, user: str) -> list[Permission]:
        """Return the permissions of all roles of the user."""
        roles = self.users.get(user, ())
        return [permission for role in roles for permission in self.roles.get(role, ())]

    def describe(self, user: str) -> list[str]:
        """Return the user's permissions as texts, such as "read /calico/"."""
        if self.is_root(user):
            return [ALL_PERMISSIONS]
        return [f"{permission.verb} {permission.keys}" for permission in self.permissions(user)]

    def without_rights(self, users: Iterable[str]) -> list[str]:
        """Return those of `users` that do not exist in etcd or have no permission, sorted."""
        return sorted(
            user for user in users if not self.is_root(user) and not self.permissions(user)
        )

    @property
    def own_users(self) -> set[str]:
        """The etcd users, except root, for which etcd-cluster has created a role."""
        roles = [role for role in self.roles if role.startswith(OWN_ROLE)]
        return {role.removeprefix(OWN_ROLE) for role in roles} - {ROOT}

    def other_users(self, desired: Desired) -> list[str]:
        """Return the users, except root, that are not in the configuration."""
        return sorted(self.users.keys() - {ROOT, *(user.name for user in desired.users)})


class ObservedAccounts(Record):
    """The authentication state that etcd reported."""

    through: str = ""  # the member that was asked
    accounts: Accounts | None = None  # None: they could not be read
    is_enabled: bool = False
    wrong_passwords: tuple[str, ...] = ()  # users that cannot log in with the desired password
    passwordless: tuple[str, ...] = ()  # those of them that were added without a password
    stray_passwords: tuple[str, ...] = ()  # users that have a password, and must have none
    has_gateway: bool = False  # on any member
    served: tuple[str, ...] = ()  # the common names with which each member's gateway may connect
    complaint: str = ""  # why the accounts could not be read

    @property
    def is_denied(self) -> bool:
        """Whether authentication is on and the requesting certificate is not root."""
        return is_denial(self.complaint)


def is_denial(error: str) -> bool:
    """Return whether an etcd error means that the certificate lacks a permission."""
    return any(text in error for text in DENIALS)


def own_role(user: str) -> str:
    """Return the name of the etcd role that etcd-cluster creates for this user's permissions."""
    return f"{OWN_ROLE}{user}"


def desired_permissions(user: DesiredUser) -> list[Permission]:
    """Return the permissions that the configuration grants to this etcd user."""
    return [
        *(Permission.for_prefix(READ, prefix) for prefix in user.read),
        *(Permission.for_prefix(READ_AND_WRITE, prefix) for prefix in user.write),
    ]


def desired_passwords(desired: Desired) -> dict[str, str]:
    """Return each user's desired password, omitting those that the stack has not created yet."""
    passwords = {ROOT: desired.unused_password}
    for user in desired.users:
        passwords[user.name] = user.password if user.gateway else desired.unused_password
    return {name: secret.get_secret_value() for name, secret in passwords.items() if secret}


def tools_user(member: str) -> str:
    """Return `MEMBER-tools`, the etcd user of the scripts on its host if they are not root."""
    return f"{member}-tools"


def locked_out_users(accounts: Accounts, desired: Desired) -> list[str]:
    """Return the etcd users of the stack's certificates that lack permissions they need."""
    tools_users = [] if desired.root_tools else list(map(tools_user, desired.names))
    # Backups and changes of members need the role root.
    limited_tools = [user for user in tools_users if not accounts.is_root(user)]
    return accounts.without_rights(desired.known_clients) + limited_tools


def denial_text(names: Iterable[str]) -> str:
    """Return the message that etcd denies permission to the certificates with these names."""
    return (
        "authentication is on in etcd, "
        f"and these certificates get 'permission denied': {', '.join(sorted(names))}"
    )


def describe_limits(accounts: Accounts, desired: Desired) -> list[str]:
    """Return a line such as "app can only read '/a'" for each client without the root role."""
    lines = []
    for client in sorted(desired.known_clients):
        if not accounts.is_root(client):
            rights = ", ".join(map(str, accounts.permissions(client)))
            lines.append(f"{client} can only {rights}")
    return lines
