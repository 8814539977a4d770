"""The users of an etcd with authentication, and whom they lock out. Pure.

etcd takes the common name of a client certificate as the name of the user.
This program creates no users.
"""

from collections.abc import Iterable, Mapping

from pydantic import Field

from etcd_cluster.operations.invocation import manual_page
from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.state.desired import Desired, Record
from etcd_cluster.operations.state.fixes import ByHand, way

ROOT = "root"  # the role with all rights
READ, WRITE, READ_AND_WRITE = 0, 1, 2  # as etcd numbers them
PERMISSION_VERBS = {READ: "read", WRITE: "write", READ_AND_WRITE: "read and write"}
UNLOCK = (
    way(
        ByHand(
            task="disable_auth",
            words="run 'etcdctl --user root auth disable' on the host of a member",
        ),
        when="you have the password of etcd's user root",
    ),
    way(
        ByHand(
            task="disable_auth_by_restore",
            words=f"follow 'Authentication' in {manual_page('recovery')}",
        ),
        when="you do not",
    ),
)


class Permission(Record):
    """What a role may do with one key, or with the keys from this one on."""

    kind: int
    key: str

    def __str__(self) -> str:
        """The right in words."""
        return f"{PERMISSION_VERBS.get(self.kind, 'use')} {self.key!r}"


class Accounts(Record):
    """Users and roles."""

    users: Mapping[str, tuple[str, ...]] = Field(default={})  # with their roles
    roles: Mapping[str, tuple[Permission, ...]] = Field(default={})

    def is_root(self, user: str) -> bool:
        """Whether the user has all rights."""
        return ROOT in self.users.get(user, ())

    def permissions(self, user: str) -> list[Permission]:
        """The permissions of all roles of the user."""
        roles = self.users.get(user, ())
        return [permission for role in roles for permission in self.roles.get(role, ())]

    def without_rights(self, users: Iterable[str]) -> list[str]:
        """The users for which every read and every write is denied."""
        return sorted(
            user for user in users if not self.is_root(user) and not self.permissions(user)
        )


def tools_user(member: str) -> str:
    """The common name of the certificate that this program uses on the host of the member."""
    return f"{member}-tools"


def locked_out_users(accounts: Accounts, desired: Desired) -> list[str]:
    """The certificates of the stack that cannot do their work."""
    tools_users = [tools_user(target.name) for target in desired.members]
    # Backups and changes of members need the role root.
    limited_tools = [user for user in tools_users if not accounts.is_root(user)]
    return accounts.without_rights(desired.clients) + limited_tools


def describe_denial(names: Iterable[str]) -> str:
    """What is wrong with a running cluster that locks these certificates out, and what to do."""
    problem = (
        "authentication is on in etcd, "
        f"and these certificates get 'permission denied': {', '.join(sorted(names))}"
    )
    return problem_with_fix(problem, UNLOCK)


def describe_limits(accounts: Accounts, desired: Desired) -> list[str]:
    """The rights of each client that does not have all of them."""
    lines = []
    for client in sorted(desired.clients):
        if not accounts.is_root(client):
            rights = ", ".join(map(str, accounts.permissions(client)))
            lines.append(f"{client} can only {rights}")
    return lines
