"""The part of `status` that reports on etcd's authentication."""

from collections.abc import Iterator

from etcd_cluster.common.record import Record
from etcd_cluster.plan.accounts.changes import plan_grants, plan_revocations
from etcd_cluster.plan.accounts.gateway import open_users
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.inventory import describe_missing
from etcd_cluster.state.observed import Observation


class AuthenticationStatus(Record):
    """etcd's authentication, compared with the configuration."""

    enabled: bool | None  # None: etcd did not answer
    configured: bool | None  # None: the configuration does not have the key
    differing: tuple[str, ...] = ()  # users whose permissions or password are not as configured
    excessive: tuple[str, ...] = ()  # those with more permissions than configured
    other_users: tuple[str, ...] = ()  # users that were never in the configuration
    open_users: tuple[str, ...] = ()  # users whose permissions gateway clients get with no password


def authentication_status(
    observation: Observation, desired: Desired
) -> AuthenticationStatus | None:
    """Compare etcd's authentication with the configuration. Return None if it was not observed."""
    observed = observation.authentication
    if observed is None:
        return None
    accounts = observed.accounts
    configured = desired.authentication
    if accounts is None:
        return AuthenticationStatus(enabled=observed.is_denied or None, configured=configured)
    opened = tuple(open_users(observed, desired))
    if not configured:
        return AuthenticationStatus(
            enabled=observed.is_enabled, configured=configured, open_users=opened
        )
    missing = {step.user for step in plan_grants(accounts, desired)}
    missing.update(observed.wrong_passwords, () if desired.adopt else observed.stray_passwords)
    excessive = {step.user for step in plan_revocations(accounts, desired)}.union(opened)
    return AuthenticationStatus(
        enabled=observed.is_enabled,
        configured=configured,
        differing=tuple(sorted(missing | excessive)),
        excessive=tuple(sorted(excessive)),
        other_users=tuple(name for name in accounts.other_users(desired) if name not in excessive),
        open_users=opened,
    )


def authentication_notes(status: AuthenticationStatus) -> Iterator[str]:
    """Yield the lines about authentication that appear below the status table."""
    if state := _state_text(status):
        yield state
    if status.differing:
        names = ", ".join(status.differing)
        yield f"the permissions or passwords of these users differ from the configuration: {names}"
    if status.other_users:
        names = describe_missing(status.other_users)
        yield f"these etcd users were never in the configuration, and are kept: {names}"


def _state_text(status: AuthenticationStatus) -> str:
    match status.enabled, status.configured:
        case True, True:
            return "authentication is on"
        case True, False:
            return "authentication is on in etcd, but the configuration has it off"
        case False, True:
            return (
                "authentication is off in etcd, but the configuration has it on: "
                "every client can use all keys"
            )
        case None, _:
            return "it is not known whether authentication is on: etcd did not answer"
        case _:
            return ""
