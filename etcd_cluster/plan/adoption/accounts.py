"""Keeps an adoption from locking out clients that still have their former certificates. Pure."""

import re
from collections.abc import Iterator, Mapping

from etcd_cluster.advice.actions import AGAIN, UP, ByHand, SetKey, Wait
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.types import CLIENT_NAME, CLIENT_NAME_FORM
from etcd_cluster.plan.accounts.gateway import refuse_gateway
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.accounts import PAGE, Accounts, ObservedAccounts, tools_user
from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

TURN_OFF = SetKey(key=("authentication",), value="false")


def refuse_former_accounts(
    observation: Observation, desired: Desired, formers: Mapping[str, FormerEtcd]
) -> Refusal | None:
    """Return a refusal if the configuration does not match the users of the cluster to adopt."""
    is_enabled = any(former.has_authentication for former in formers.values())
    if is_enabled and desired.authentication is None:
        name_clients = ByHand(task="name_clients", text="write each client with its `access`")
        return refusal(
            "authentication is enabled in this cluster, "
            f"but the configuration has no key `authentication` ({PAGE}).",
            fix_option(SetKey(key=("authentication",), value="true"), name_clients, UP),
            fix_option(TURN_OFF, UP, when="every client may use all keys"),
        )
    observed = observation.authentication
    has_begun = len(formers) < len(desired.members)  # then some former common names are not known
    if observed is None or not desired.authentication or has_begun:
        return None
    if observed.accounts is None:
        problem = f"the users of the cluster cannot be read: {observed.complaint}."
        return refusal(problem, fix_option(Wait(until="etcd answers again"), AGAIN))
    if not observed.is_enabled:
        return refuse_enabling(observed, desired)
    return (
        _refuse_unnamed(observed.accounts, desired, formers)
        or _refuse_passwords(observed)
        or refuse_gateway(observed, desired)
    )


def password_warnings(observed: ObservedAccounts | None, desired: Desired) -> Iterator[str]:
    """Yield a warning if passwords from before an adoption work but are not configured."""
    if observed and observed.stray_passwords and desired.adopt:
        yield (
            f"the former passwords of these users still work, from every client: "
            f"{comma_list(observed.stray_passwords)}. They stop working in the phase 'sign'. "
            f"Before that, make sure that no client logs in with them ({PAGE})"
        )


def refuse_enabling(observed: ObservedAccounts, desired: Desired) -> Refusal | None:
    """Return a refusal if enabling authentication could lock out an adopted cluster's clients.

    Each client needs an etcd user named after its certificate's common name, and etcd does not
    report these names. There is no refusal if etcd already has users that this tool created,
    because the clients have then worked with authentication before.
    """
    had_users = observed.accounts is not None and bool(observed.accounts.own_users)
    if not (desired.adopt and desired.authentication) or observed.is_enabled or had_users:
        return None
    note = "Replace the certificates, and turn authentication on after the phase 'sign'."
    return refusal(
        "authentication is not turned on, because clients can still have certificates "
        "of the adopted cluster, and etcd may have no users for their common names.",
        fix_option(TURN_OFF, UP, note=note),
    )


def _refuse_unnamed(
    accounts: Accounts, desired: Desired, formers: Mapping[str, FormerEtcd]
) -> Refusal | None:
    of_members = {*desired.names, *map(tools_user, desired.names)}
    of_members.update(former.tools.common_name for former in formers.values() if former.tools)
    of_members.update(former.server.common_name for former in formers.values() if former.server)
    others = set(accounts.other_users(desired)) - of_members
    names = sorted(others.difference(accounts.without_rights(others)))
    if not names:
        return None
    if invalid := [name for name in names if not re.fullmatch(CLIENT_NAME, name)]:
        return _refuse_names(invalid)
    write = ByHand(task="name_clients", text="write each of them into `clients`, with its `access`")
    delete = ByHand(task="delete_users", text="delete that user with 'etcdctl user delete'")
    return refusal(
        f"the cluster has users that are not in the configuration: {comma_list(names)}. "
        "They would get no new certificates, and a restore would delete them.",
        fix_option(write, UP),
        fix_option(delete, AGAIN, when="no client needs one of them"),
    )


def _refuse_names(names: list[str]) -> Refusal:
    rename = ByHand(
        task="rename_users",
        text="give their clients users with such names, "
        "and delete these users with 'etcdctl user delete'",
    )
    return refusal(
        f"the cluster has users that cannot be clients in the configuration: {comma_list(names)}. "
        f"The name of a client has {CLIENT_NAME_FORM}.",
        fix_option(rename, AGAIN),
    )


def _refuse_passwords(observed: ObservedAccounts) -> Refusal | None:
    if not observed.wrong_passwords:
        return None
    keys = comma_list(key_path(("clients", name, "password")) for name in observed.wrong_passwords)
    write = ByHand(task="write_passwords", text=f"set {keys} to the current password, as a secret")
    return refusal(
        f"the adoption would change the password of {comma_list(observed.wrong_passwords)}, "
        "and so lock out a client.",
        fix_option(write, UP, note="You can remove that key after the adoption."),
    )
