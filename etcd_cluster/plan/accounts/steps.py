"""The steps for etcd's users. They change the data of the cluster, and no member."""

from etcd_cluster.plan.client_hosts.steps import UpdateClient
from etcd_cluster.plan.steps import Step


class AccountStep(Step):
    """A change of users, roles or authentication."""

    members: tuple[str, ...] = ()


class ChangeUser(AccountStep):
    """Changes one user and its role. After an interruption, the next plan does the rest."""

    template = "{step.text}"
    user: str
    text: str
    requests: tuple[str, ...]  # the arguments of etcdctl, for change_accounts.sh


class GiveRights(ChangeUser):
    """Adds a user or grants permissions."""


class RecreateUser(GiveRights):
    """Deletes a user, and adds it again with only its configured roles."""


class TakeRights(ChangeUser):
    """Revokes permissions or deletes a user."""

    ends_reading: bool = True  # False: the user can still read all keys that it could before


class DropPassword(TakeRights):
    """Replaces a password with one that no client has."""


class ChangePassword(ChangeUser):
    """Sets a password, and immediately delivers it to the client's hosts.

    etcd has one password per user, so if one host fails, all are reverted to the previous password.
    """

    updates: tuple[UpdateClient, ...] = ()

    @property
    def action(self) -> str:
        """The description of the step, without the reason."""
        return ", then ".join([self.text, *map(str, self.updates)])

    @property
    def texts(self) -> tuple[str, ...]:
        """The entries of the step in a printed plan: one for the password and one per host."""
        *others, last = (self.text, *map(str, self.updates))
        return (*others, f"{last} ({self.reason})" if self.reason else last)


class EnableAuthentication(AccountStep):
    """Enables authentication, and disables it again if the tools on any host fail with it."""

    template = "turn authentication on"
    # These run first: while authentication is off, a password cannot be verified by logging in.
    renewals: tuple[GiveRights, ...] = ()


class DisableAuthentication(AccountStep):
    """Turns authentication off. Users and roles stay."""

    template = "turn authentication off"


class CompareAccounts(AccountStep):
    """Stands in a plan for changes to etcd's users, which are unknown until etcd responds.

    It is never the first step.
    """

    template = "make authentication and the users match the configuration"
