"""Inserts the steps for etcd's users into a plan. Pure.

Permissions are granted before other steps can deliver files to a client. They are revoked, and
authentication is enabled, after all other steps: until then, clients and tools may still use their
previous files. In a new cluster, they come before the first client gets its files, so that no watch
has to be closed.
"""

from etcd_cluster.advice.actions import AGAIN, UP, RevertKeys, Wait
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.plan.accounts import changes as account_changes
from etcd_cluster.plan.accounts.gateway import plan_served_deletions, refuse_gateway
from etcd_cluster.plan.accounts.steps import (
    CompareAccounts,
    DisableAuthentication,
    EnableAuthentication,
)
from etcd_cluster.plan.accounts.watches import is_unused
from etcd_cluster.plan.adoption.accounts import refuse_enabling
from etcd_cluster.plan.client_hosts.order import first_place
from etcd_cluster.plan.client_hosts.steps import UpdateClient
from etcd_cluster.plan.questions import outdated_members
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.rollout.pausing import WITHOUT_PAUSE
from etcd_cluster.plan.steps import Bootstrap, Plan, Refusal
from etcd_cluster.state.accounts import (
    DISABLE_AS_ROOT,
    ROOT,
    Accounts,
    ObservedAccounts,
)
from etcd_cluster.state.adoption.stages import members_to_take_over
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_list import without_unreachable
from etcd_cluster.state.observed import Observation


def with_account_steps(
    plan: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Return the plan with the steps that update etcd's users added, or a refusal.

    The plan is unchanged if the users were not observed, or `authentication` is not configured.
    """
    observed = observation.authentication
    if isinstance(plan, Refusal) or observed is None or desired.authentication is None:
        return plan
    if _has_bootstrap(plan):
        observed = ObservedAccounts(accounts=Accounts())
    if observed.accounts is None:
        return (*plan, CompareAccounts()) if plan else refuse_unread(observed)
    # A cluster that needs repair may not respond for long, and the repair needs no user.
    reachable = without_unreachable(observation, desired)
    is_settled = not (
        health_issues(observation, reachable) or members_to_take_over(observation, desired)
    )
    refused = refuse_enabling(observed, desired) or refuse_gateway(observed, desired)
    if is_settled and refused:
        return refused
    opening, closing = _plan_changes(observed, observed.accounts, desired, is_restore=False)
    delivery = first_place(plan, lambda step: isinstance(step, UpdateClient))
    is_complete = is_settled and len(observation.identities) == len(reachable.members)
    start = 0 if is_complete else delivery
    is_new = is_unused(observation, desired) and not outdated_members(observation, desired)
    end = delivery if is_new or _has_bootstrap(plan) else len(plan)
    return (*plan[:start], *opening, *plan[start:end], *closing, *plan[end:])


def _has_bootstrap(plan: Plan) -> bool:
    return any(isinstance(step, Bootstrap) for step in plan)


def refuse_enabling_in_pause(
    plan: Plan | Refusal, held: Desired, desired: Desired
) -> Refusal | None:
    """Return a refusal if authentication would be turned on while hosts wait for certificates.

    The tools on these hosts may not be root yet. `held` is `desired` with the pause applied.
    """
    waiting = [
        name
        for name in held.waiting
        if held.target(name).file_set.credentials != desired.target(name).file_set.credentials
    ]
    if isinstance(plan, Refusal) or not waiting:
        return None
    if not any(isinstance(step, EnableAuthentication) for step in plan):
        return None
    return refusal(
        f"authentication cannot be turned on, because {comma_list(waiting)} must get new "
        f"certificates first, and pause_after is {desired.pause_after}.",
        WITHOUT_PAUSE,
        fix_option(RevertKeys(), UP, when="you want to undo the change"),
    )


def pending_account_changes(observation: Observation, desired: Desired) -> Plan:
    """Return every change that etcd's users still need, also one that no plan can make now."""
    observed = observation.authentication
    if observed is None or observed.accounts is None or desired.authentication is None:
        return ()
    opening, closing = _plan_changes(observed, observed.accounts, desired, is_restore=False)
    return (*opening, *closing)


def plan_restored_accounts(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan the configured etcd users after a restore, deleting all others unless `adopt` is set."""
    observed = observation.authentication
    if observed is None or desired.authentication is None:
        return ()
    if observed.accounts is None:
        return refuse_unread(observed)
    # The clients of an adopted cluster may still log in as users that they had before.
    is_restore = not desired.adopt
    opening, closing = _plan_changes(observed, observed.accounts, desired, is_restore=is_restore)
    return (*opening, *closing)


def _plan_changes(
    observed: ObservedAccounts, accounts: Accounts, desired: Desired, *, is_restore: bool
) -> tuple[Plan, Plan]:
    """Return the changes to etcd's users in two groups: safe, and able to lock a client out."""
    if not desired.authentication:
        return (DisableAuthentication(),) if observed.is_enabled else (), ()
    deletions = plan_served_deletions(observed, desired)
    opening = (*deletions, *account_changes.plan_grants(accounts, desired, observed.passwordless))
    deleted = {step.user for step in deletions}
    revocations = account_changes.plan_revocations(accounts, desired, deletes_others=is_restore)
    revocations = [step for step in revocations if step.user not in deleted]
    if observed.is_enabled:
        return opening, (*revocations, *account_changes.plan_passwords(observed, desired))
    # Any user in a snapshot may have a password that other people know. Also, etcd can delete root
    # only now, while authentication is off.
    renewals = [
        account_changes.plan_renewal(user)
        for user in (account_changes.ROOT_USER, *desired.users)
        if user.gateway or is_restore or (user.name == ROOT and not desired.adopt)
    ]
    return opening, (*revocations, EnableAuthentication(renewals=tuple(renewals)))


def refuse_unread(observed: ObservedAccounts) -> Refusal:
    """Return the refusal for a run that needs etcd's users but could not read them."""
    problem = f"the users of etcd cannot be read: {observed.complaint}."
    if observed.is_denied:
        return refusal(f"{problem} No host has a tools certificate for root.", DISABLE_AS_ROOT)
    return refusal(problem, fix_option(Wait(until="etcd answers again"), AGAIN))
