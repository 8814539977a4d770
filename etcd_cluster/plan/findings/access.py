"""Reports clients and tools to which etcd denies access, and users that nobody declared. Pure."""

import re
import shlex
from collections.abc import Iterator

from etcd_cluster.advice.actions import REPLACE_ADOPTED, UP, ByHand, Command, OnHost, SetKey
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.config.rules.accounts import reserved_names
from etcd_cluster.config.types import CLIENT_NAME
from etcd_cluster.plan.accounts.gateway import open_users
from etcd_cluster.plan.questions import reached_members
from etcd_cluster.state.accounts import (
    PAGE,
    ROOT,
    UNLOCK,
    ObservedAccounts,
    denial_text,
    tools_user,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding, member_finding
from etcd_cluster.state.observed import Observation

NEW_FILES = fix_option(
    ByHand(task="copy_client_files", text="give it its current files, and restart it"),
    note=f"See {manual_page('certificates')}.",
)
UNMANAGED = (
    "authentication is on in etcd, but the configuration has no key `authentication`. "
    f"So 'pulumi up' changes neither it nor any user ({PAGE})"
)


def access_findings(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    """Yield findings for rejected clients, denied certificates and unmanaged authentication."""
    for client in observation.rejected:
        message = f"this client cannot connect: {client}"
        yield ClusterFinding(kind="rejected_client", message=message, fix=(NEW_FILES,))
    is_managed = desired.authentication is not None
    if denied := denied_users(observation, desired):
        # The plan can be empty: a killed run may have issued a certificate, and recorded no user.
        fix = (fix_option(UP),) if is_managed else UNLOCK
        yield ClusterFinding(kind="denied", message=denial_text(denied), fix=fix)
    observed = observation.authentication
    if observed and not is_managed and (observed.is_enabled or observed.is_denied):
        yield ClusterFinding(kind="authentication", message=UNMANAGED)
    elif not is_managed and desired.last_run and (removed := desired.last_run.removed_clients):
        message = f"these removed clients can still use all keys: {', '.join(removed)} ({PAGE})"
        turn_on = fix_option(SetKey(key=("authentication",), value="true"), UP)
        yield ClusterFinding(kind="authentication", message=message, fix=(turn_on,))
    yield from _unknown_users(observed, desired)


def revoked_key_findings(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    """Yield a finding for the members that a revocation has not reached yet."""
    targets = reached_members(observation, desired) if desired.revokes_clients else []
    hosts = [(observation[one.name], one.trust) for one in targets if one.trust]
    # etcd reads its trust bundles only when it starts.
    names = tuple(
        host.name
        for host, trust in hosts
        if host.running and (host.trust != trust or host.restart != host.current_restart)
    )
    if names:
        message = "clients with a revoked key can still connect"
        yield member_finding("revoked_keys", names, message, (fix_option(UP),))


def _unknown_users(observed: ObservedAccounts | None, desired: Desired) -> Iterator[ClusterFinding]:
    """Yield a finding for each etcd user that has permissions, and that no run would delete."""
    if not (observed and observed.accounts and observed.is_enabled and desired.authentication):
        return
    accounts = observed.accounts
    reported_elsewhere = {*accounts.own_users, *open_users(observed, desired)}
    for name in accounts.other_users(desired):
        if name not in reported_elsewhere and (permissions := accounts.describe(name)):
            message = (
                f"the etcd user {name} is not in the configuration, "
                f"and has access: {', '.join(permissions)}"
            )
            yield ClusterFinding(
                kind="authentication", message=message, fix=_user_fix(name, desired)
            )


def _user_fix(name: str, desired: Desired) -> Fix:
    if desired.adopt:  # the members and the hosts' scripts may still log in as this user
        return (fix_option(REPLACE_ADOPTED, UP, note="After the phase 'done', delete the user."),)
    delete = OnHost(
        members=desired.names[:1], command=f"etcdctl user delete -- {shlex.quote(name)}"
    )
    close_watches = Command(arguments=("restart",), stack=desired.stack)
    options = [fix_option(delete, close_watches, when="no client needs it")]
    if re.fullmatch(CLIENT_NAME, name) and name not in reserved_names(desired.names):
        declare = ByHand(
            task="name_clients", text=f"write {name} into `clients`, with its `access`"
        )
        note = "A client that logs in with a password also needs `gateway` and `password`."
        options.append(fix_option(declare, UP, when="a client needs it", note=note))
    return tuple(options)


def denied_users(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the sorted etcd users that this stack's certificates use but that lack access."""
    users = [
        tools_user(name)
        for name, inspection in observation.inspections.items()
        if inspection.denied
    ]
    observed = observation.authentication
    if observed and observed.accounts and observed.is_enabled:
        users += observed.accounts.without_rights(set(desired.known_clients) - {ROOT})
    return tuple(sorted(users))
