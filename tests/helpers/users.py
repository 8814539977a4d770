"""Desired users, and the accounts that etcd has when it matches them."""

from datetime import UTC, datetime

from pydantic import SecretStr

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.steps import Plan, RecordRestarts, Restart
from etcd_cluster.state.accounts import READ_AND_WRITE, Accounts, ObservedAccounts, Permission
from etcd_cluster.state.desired import Desired, DesiredUser
from etcd_cluster.state.observed import Observation
from tests.helpers.desired_states import with_last_run
from tests.helpers.generated_observations import confirmed

ADMIN = DesiredUser(name="admin", has_all=True)
CALICO = DesiredUser(name="calico", write=("/calico/",))
PATRONI = DesiredUser(name="patroni", write=("/service/",), gateway=True, password=SecretStr("s3cret"))
USERS = {"root": ("root",), "admin": ("etcd-cluster:admin", "root"), "calico": ("etcd-cluster:calico",)}
ROLES = {
    "etcd-cluster:admin": (),
    "etcd-cluster:calico": (Permission(kind=READ_AND_WRITE, key="/calico/", end="/calico0"),),
}
MATCHING = Accounts(users=USERS, roles=ROLES)


def with_keys(seen: Observation) -> Observation:
    """The cluster after clients have written to it."""
    return seen.with_hosts(*(copy_with(host, status=copy_with(host.status, revision=9)) for host in seen.hosts))


def without_restarts(steps: Plan) -> Plan:
    """The plan without the steps that close watches."""
    first = next((place for place, step in enumerate(steps) if isinstance(step, Restart)), len(steps))
    return tuple(step for step in steps[:first] if not isinstance(step, RecordRestarts))


def situation(
    accounts: Accounts | None = MATCHING,
    *users: DesiredUser,
    is_enabled: bool = True,
    authentication: bool | None = True,
    **observed: object,
) -> tuple[Observation, Desired]:
    """A healthy cluster. Without `users`, the configuration has admin and calico."""
    seen, desired = confirmed()
    users = users or (ADMIN, CALICO)
    keys = {
        "authentication": authentication,
        "users": users if authentication else (),
    }
    clients = dict.fromkeys((user.name for user in users), datetime(2030, 1, 1, tzinfo=UTC))
    answer = ObservedAccounts(through="m1", accounts=accounts, is_enabled=is_enabled, **observed)
    return copy_with(seen, authentication=answer), with_last_run(copy_with(desired, **keys), clients=clients)
