"""Keeps each client's user and password in etcd in sync with those on its hosts. Pure."""

from collections.abc import Collection
from itertools import takewhile

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.accounts.order import refuse_unread
from etcd_cluster.plan.accounts.steps import (
    AccountStep,
    ChangePassword,
    DropPassword,
    EnableAuthentication,
    TakeRights,
)
from etcd_cluster.plan.client_hosts.order import first_place, hosts_without_files, is_change
from etcd_cluster.plan.client_hosts.problems import (
    ClientProblem,
    refuse_missing_password,
    refuse_password_change,
    refuse_previous_user,
)
from etcd_cluster.plan.client_hosts.steps import ClientStep, UpdateClient
from etcd_cluster.plan.client_hosts.updates import observed_pairs
from etcd_cluster.plan.steps import Plan, Refusal, Step
from etcd_cluster.state.accounts import desired_passwords
from etcd_cluster.state.client_hosts.hosts import (
    ClientTarget,
    ObservedClientHost,
    client_targets,
    has_other_password,
    text_digest,
    uses_other_etcd,
)
from etcd_cluster.state.client_hosts.texts import CERTIFICATE, PASSWORD
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


def with_passwords_on_hosts(
    planned: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Return the plan with each password change merged with its delivery to client hosts.

    Steps that would lock out a client host are dropped. If no step is left, return a refusal.
    """
    observed = observation.authentication
    if isinstance(planned, Refusal) or observed is None or not desired.authentication:
        return planned
    if observed.accounts is None:  # so etcd may have another password
        return refuse_unread(observed) if planned and _has_password(planned[0]) else planned
    steps = planned
    refusal = None
    for step in planned:
        if step not in steps:
            continue
        if refused := _refuse_lock_out(step, observation, desired):
            refusal = refusal or refused
            steps = _without(step, steps, desired)
        elif isinstance(step, ChangePassword):
            steps = _with_updates(step, steps, observation, desired)
    return steps or refusal or ()


def _has_password(step: Step) -> bool:
    return isinstance(step, UpdateClient) and PASSWORD in step.files


def _refuse_lock_out(step: Step, observation: Observation, desired: Desired) -> Refusal | None:
    if desired.revokes_clients:  # such a host is locked out anyway
        return None
    if not isinstance(step, EnableAuthentication | ChangePassword | TakeRights):
        return None
    pairs = {host.name: (target, host) for target, host in observed_pairs(observation, desired)}
    for problem in hosts_without_files(observation, desired):
        target, host = pairs[problem.name]
        for user in previous_users(target, host, desired):
            is_deleted = isinstance(step, TakeRights) and step.user == user
            if is_deleted or isinstance(step, EnableAuthentication):
                return refuse_previous_user(user, problem)
        if refusal := _refuse_for_host(step, target, problem, desired):
            return refusal
    return None


def previous_users(target: ClientTarget, host: ObservedClientHost, desired: Desired) -> list[str]:
    """Return the etcd users that a client host may still use, but that are not configured."""
    last = target.last_delivered(desired)
    users = {host.common_name, last.previous_user if last else ""}
    return sorted(users - {"", *(user.name for user in desired.users)})


def _refuse_for_host(
    step: Step, target: ClientTarget, problem: ClientProblem, desired: Desired
) -> Refusal | None:
    """Return a refusal if the step would lock out a client host that lacks its new credentials."""
    last = target.last_delivered(desired)
    login = last.login if last else ""
    has_certificate = last and last.certificate == text_digest(target.texts[CERTIFICATE])
    name = target.client.name
    match step:
        case ChangePassword(user=user) if user == name and login != target.login:
            return refuse_password_change(name, "password", problem)
        case DropPassword(user=user) if user == name and not has_certificate:
            return refuse_password_change(name, "gateway", problem)
        case EnableAuthentication() if PASSWORD in target.texts:
            # Version 0.3.0 did not record `login`.
            has_files = has_certificate and login in {"", target.login}
            return None if has_files else refuse_missing_password(problem)
    return None


def _updates_of(client: str, steps: Plan, desired: Desired) -> list[UpdateClient]:
    targets = client_targets(desired)
    updates = [step for step in steps if isinstance(step, UpdateClient)]
    return [step for step in updates if targets[step.members[0]].client.name == client]


def _without(step: Step, steps: Plan, desired: Desired) -> Plan:
    """Return `steps` without `step` and the steps that depend on it.

    If `step` changes a password, the steps that copy the password to client hosts are dropped. Of
    the later steps, those for client hosts and etcd users are kept up to the first step of any
    other kind, where the plan is cut off.
    """
    held: Collection[Step] = [step]
    if isinstance(step, ChangePassword):
        held = [step, *filter(_has_password, _updates_of(step.user, steps, desired))]
    place = first_place(steps, lambda one: one in held)
    later = takewhile(lambda one: isinstance(one, ClientStep | AccountStep), steps[place:])
    return (*steps[:place], *(one for one in later if one not in held))


def _with_updates(
    step: ChangePassword, steps: Plan, observation: Observation, desired: Desired
) -> Plan:
    """Merge the delivery of the new password into `step`, so that nothing runs in between."""
    pairs = [
        (target, host)
        for target, host in observed_pairs(observation, desired)
        if target.client.name == step.user and not uses_other_etcd(host, desired)
    ]
    behind = {host.name for target, host in pairs if has_other_password(host, target)}
    all_updates = _updates_of(step.user, steps, desired)
    updates = [one for one in all_updates if one.members[0] in behind and _has_password(one)]
    if len(updates) < len(behind):  # a later plan has them
        return _without(step, steps, desired)
    place = first_place(steps, lambda one: one == step or one in all_updates)
    if not behind and any(PASSWORD in host.files for _, host in pairs):
        place = min(place, first_place(steps, is_change))  # the client is locked out now
    later = [one for one in steps[place:] if one != step and one not in updates]
    return (*steps[:place], copy_with(step, updates=tuple(updates)), *later)


def password_notes(observation: Observation, desired: Desired) -> list[str]:
    """Return a note about client hosts whose password differs from etcd's after a restore.

    A restore sets each etcd user's newest password, even one from a failed `pulumi up`, but does
    not copy the password to the client hosts.
    """
    passwords = desired_passwords(desired)
    names = [
        host.name
        for target, host in observed_pairs(observation, desired)
        if target.client.name in desired.gateway_users and PASSWORD in host.files
        if host.digest(PASSWORD) != text_digest(passwords.get(target.client.name, ""))
    ]
    problem = (
        f"These hosts have a different password than etcd, and cannot log in: {', '.join(names)}"
    )
    return [problem_with_fix(problem, [fix_option(UP)])] if names else []
