"""The steps for etcd's users. They change the data of the cluster, and no member."""

from etcd_cluster.operations.plan.client_hosts.steps import UpdateClient
from etcd_cluster.operations.plan.steps import Step


class AccountStep(Step):
    """A change of users, roles or authentication."""

    members: tuple[str, ...] = ()


class ChangeUser(AccountStep):
    """Changes one user and its role. After an interruption, the next plan has what is left."""

    template = "{step.words}"
    user: str
    words: str
    requests: tuple[str, ...]  # the arguments of etcdctl, for change_accounts.sh


class GiveRights(ChangeUser):
    """Adds a user or rights."""


class TakeRights(ChangeUser):
    """Removes rights, or a user."""


class DropPassword(TakeRights):
    """Replaces a password with one that no client has."""


class ChangePassword(ChangeUser):
    """Sets a password, and brings it to the hosts of the client at once.

    etcd has one password for each user. So if a host fails, all get the previous one again.
    """

    updates: tuple[UpdateClient, ...] = ()

    @property
    def action(self) -> str:
        """The text without the reason."""
        return ", then ".join([self.words, *map(str, self.updates)])

    @property
    def texts(self) -> tuple[str, ...]:
        """The entries of the step in a printed plan: each host has its own."""
        *others, last = (self.words, *map(str, self.updates))
        return (*others, f"{last} ({self.reason})" if self.reason else last)


class EnableAuthentication(AccountStep):
    """Turns authentication on, and off again unless the tools of all hosts work with it."""

    template = "turn authentication on"
    # These come first: while authentication is off, no login shows whether a password is right.
    renewals: tuple[GiveRights, ...] = ()


class DisableAuthentication(AccountStep):
    """Turns authentication off. Users and roles stay."""

    template = "turn authentication off"


class CompareAccounts(AccountStep):
    """Stands for the steps that are known only when etcd answers. It is never the first step."""

    template = "make authentication and the users match the configuration"
