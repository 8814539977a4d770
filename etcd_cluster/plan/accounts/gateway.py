"""Keeps the common names of server certificates unprivileged while the gateway is on. Pure.

The gateway connects to its member with the server certificate. etcd grants the permissions of that
common name to any request that has neither credentials nor an Accept header.
"""

import shlex
from collections.abc import Iterator

from etcd_cluster.advice.actions import UP, ByHand, RemoveKey, SetKey
from etcd_cluster.advice.fixes import Fix, FixOption, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.plan.accounts.changes import plan_deletion
from etcd_cluster.plan.accounts.steps import TakeRights
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.accounts import PAGE, ROOT, ObservedAccounts, own_role
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding

REASON = "clients of the gateway get its permissions without a password"


def open_users(observed: ObservedAccounts | None, desired: Desired) -> list[str]:
    """Return the etcd users whose permissions anyone can get through etcd's HTTP gateway.

    The gateway acts as the user that matches the common name of a member's server certificate.
    """
    if observed is None or not (observed.is_enabled and observed.has_gateway):
        return []
    return _served_users(observed, desired)


def plan_served_deletions(observed: ObservedAccounts, desired: Desired) -> list[TakeRights]:
    """Plan to delete the etcd users whose permissions the HTTP gateway gives to all clients.

    The gateway acts as the user that matches the common name of a member's server certificate. Such
    users are also deleted if the gateway is about to be enabled, but not if a client may need them.
    """
    if observed.accounts is None or not (observed.has_gateway or desired.gateway_users):
        return []
    return [
        copy_with(plan_deletion(observed.accounts, name), reason=REASON)
        for name in _served_users(observed, desired)
        if not _may_be_needed(name, observed, desired)
    ]


def refuse_gateway(observed: ObservedAccounts, desired: Desired) -> Refusal | None:
    """Return a refusal if enabling etcd's HTTP gateway would expose a user that a client may need.

    The gateway acts as the user that matches the common name of a member's server certificate, so
    all gateway clients would get that user's permissions. Only adopted clusters are checked.
    """
    if observed.has_gateway or not (desired.adopt and desired.gateway_users):
        return None
    needed = _needed_users(observed, desired)
    if not needed:
        return None
    removals = [RemoveKey(key=("clients", name, "gateway")) for name in desired.gateway_users]
    fix_options = [
        *_release_options(needed, desired),
        fix_option(*removals, UP, when="the gateway can wait until the phase 'sign'"),
    ]
    if not desired.known_cluster:
        text = "give each member a server certificate with its own name as the common name"
        rename = ByHand(task="rename_certificates", text=text)
        fix_options.append(fix_option(rename, UP, when="no member is taken over yet"))
    return refusal(
        f"the gateway is not turned on: its clients would get the permissions of "
        f"{comma_list(needed)} without a password, "
        "because a server certificate has this common name. "
        f"The user is not deleted, because other clients may need it ({PAGE}).",
        *fix_options,
    )


def gateway_findings(
    observed: ObservedAccounts | None, desired: Desired
) -> Iterator[ClusterFinding]:
    """Yield a finding if etcd's HTTP gateway gives all its clients the permissions of a user."""
    if names := open_users(observed, desired):
        message = (
            f"every client of the gateway has the permissions of {comma_list(names)} "
            f"without a password, because a server certificate has this common name ({PAGE})"
        )
        yield ClusterFinding(
            kind="open_gateway", message=message, fix=gateway_fix(observed, desired)
        )


def gateway_fix(observed: ObservedAccounts | None, desired: Desired) -> Fix:
    """Return the fix if etcd's HTTP gateway gives all clients a user's permissions, else ()."""
    if observed is None or not open_users(observed, desired):
        return ()
    if desired.authentication is None:
        return (fix_option(SetKey(key=("authentication",), value="true"), UP),)
    needed = _needed_users(observed, desired)
    if not (needed and desired.adopt):
        return (fix_option(UP),)
    note = "Give every client its new files first. Repeat the run until the phase 'done'."
    replace = fix_option(SetKey(key=("adopted_certificates",), value="replace"), UP, note=note)
    return (replace, *_release_options(needed, desired))


def _release_options(needed: list[str], desired: Desired) -> Iterator[FixOption]:
    """Yield the fix option that lets this tool delete the `needed` etcd users.

    Yield nothing if one of these users is in the configuration. The users must exist until the
    members are adopted, so the option does not delete them. It adds an etcd role for each user,
    which marks the user for deletion after the adoption.
    """
    if _configured_names(desired).isdisjoint(needed):
        commands = [f"etcdctl role add {shlex.quote(own_role(name))}" for name in needed]
        text = with_commands("on a member, run as etcd's root user", *commands)
        yield fix_option(
            ByHand(task="release_users", text=text),
            UP,
            when="no client uses a certificate with this common name",
            note="That run deletes the user.",
        )


def _configured_names(desired: Desired) -> set[str]:
    return {ROOT, *(user.name for user in desired.users)}


def _served_users(observed: ObservedAccounts, desired: Desired) -> list[str]:
    """Return the common names of server certificates that have, or will get, etcd permissions."""
    if observed.accounts is None:
        return []
    configured = _configured_names(desired)
    # A member that joins or gets a certificate from this stack uses its name as the common name.
    coming = set(desired.names) - configured if desired.authentication else set()
    names = coming.union(observed.served)
    return sorted(names.difference(observed.accounts.without_rights(names - configured)))


def _needed_users(observed: ObservedAccounts, desired: Desired) -> list[str]:
    users = _served_users(observed, desired)
    return [name for name in users if _may_be_needed(name, observed, desired)]


def _may_be_needed(name: str, observed: ObservedAccounts, desired: Desired) -> bool:
    """Return whether a client may depend on the etcd user `name`, a certificate's common name.

    If the members of an adopted cluster share one server certificate, their clients often use the
    same certificate. etcd does not report which certificates its clients use.
    """
    if name in _configured_names(desired):
        return True
    is_released = observed.accounts is not None and name in observed.accounts.own_users
    if is_released or not desired.adopt:
        return False
    if observed.served.count(name) > 1:
        return True
    return len(observed.served) == 1 and name not in desired.names
