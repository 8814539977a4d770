"""The desired state in these tests."""

from datetime import timedelta

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.members import Member
from etcd_cluster.plan import steps
from etcd_cluster.state.desired import Desired, DesiredLimits, DesiredMember, FileSet, LastRunFacts, SshAccess

COME_IN = (steps.StartLearner, steps.PromoteLearner, steps.RecordNewMember)  # the steps of a member that was added
JOIN = (steps.AddLearner, *COME_IN)
HOST_KEY = "ssh-ed25519 AAAA"


def file_set(settings: str = "plain", release: str = "3.6.16", credentials: str = "leaf") -> FileSet:
    return FileSet(release=release, settings=settings, credentials=credentials, restart=f"{release}-{settings}")


def etcd(name: str) -> Member:
    """The member of that name, also if it is not in the configuration."""
    return Member(name=name, address=f"192.0.2.{name[1:]}")


def desired(size: int, wanted: FileSet | None = None) -> Desired:
    members = tuple(
        DesiredMember(
            name=f"m{number}",
            address=f"192.0.2.{number}",
            host=SshAccess(address=f"192.0.2.{number}", user="root", host_key=HOST_KEY),
            host_identity="one",
            file_set=wanted or file_set(),
        )
        for number in range(1, size + 1)
    )
    limits = DesiredLimits(connect=1, observe=5, bootstrap=6, step=6)
    return Desired(cluster="c", stack="organization/p/s", members=members, limits=limits)


def with_last_run(state: Desired, **facts: object) -> Desired:
    """Return `state` with these facts of the last run. The other facts stay, or are empty."""
    never = timedelta(0)
    empty = LastRunFacts(clients={}, client_copies={}, renew_clients=never, renew_authorities=never, risks=())
    return copy_with(state, last_run=copy_with(state.last_run or empty, **facts))
