"""Checks the running cluster from within the Pulumi program."""

import asyncio
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

import pulumi

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.apply.client_hosts.watch import ClientWatch
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.stack_names import typed_name
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.neighbours import advice_for_cluster
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.components.stack.review import show_review
from etcd_cluster.etcd.versions import version_numbers
from etcd_cluster.observe.accounts import with_accounts
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.plan.client_hosts.updates import is_check_due
from etcd_cluster.plan.findings.differences import Request
from etcd_cluster.plan.findings.findings import findings
from etcd_cluster.plan.findings.verdict import judge_cluster
from etcd_cluster.plan.planner import plan_reachable, refuse_hosts
from etcd_cluster.plan.preview.blocked import may_prepare_restore
from etcd_cluster.plan.preview.plan_text import NO_STEPS, NOTHING_TO_CHANGE, PlanText
from etcd_cluster.plan.preview.preview import Preview, preview
from etcd_cluster.plan.preview.summary import describe_cluster, describe_evidence
from etcd_cluster.plan.steps import is_done
from etcd_cluster.plan.unreachable import left_out_text
from etcd_cluster.review.cautions import find_cautions
from etcd_cluster.review.changes import Changes
from etcd_cluster.review.reasons import with_reason
from etcd_cluster.review.review import Review
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.stack import export
from etcd_cluster.stack.clusters import find_cluster
from etcd_cluster.stack.pulumi_cli import set_deadline
from etcd_cluster.stack.vms import with_recorded_users
from etcd_cluster.state.client_hosts.hosts import all_logins, without_client_hosts
from etcd_cluster.state.desired import Desired, DesiredLimits
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.recorded import RolloutOutput
from etcd_cluster.state.unreachable import bring_back_option, options_if_still_away, unreachable_fix

# Timeouts at the default `limits.observe`. The rollout waits longer for a slow host.
SECONDS = 10  # for the host of each member
CLIENT_SECONDS = 8  # for the host of each client
NO_CHANGES = Changes()
ONLY_OUTSIDE_ETCD = PlanText((f"{NOTHING_TO_CHANGE} in etcd, so no member restarts",))


@dataclass(frozen=True, kw_only=True)
class ProbeResult:
    """The state that the hosts report, and the desired state."""

    desired: Desired
    recreated: frozenset[str]  # members whose machines this run creates
    observation: Observation

    def joining(self, leaves_first: Mapping[str, bool]) -> list[str]:
        """Return the members that will join in this run, even if their hosts look unchanged.

        Only the keys of `leaves_first` are considered: the members for which Pulumi creates a new
        `join` command. Each value says whether the member must leave the cluster before it joins.
        """
        joined = self.observation.identities.keys() - self.recreated
        return [
            name
            for name, leaves in leaves_first.items()
            if leaves or (self.recreated and name not in joined)
        ]


def desired_state(resolved: Mapping[str, Any], state: RecordedState) -> Desired:
    """Build the desired state from the rollout's resolved input and the stack's recorded state.

    Also limit later calls of Pulumi to its `limits.step`.
    """
    desired = with_recorded_users(Desired.model_validate(resolved), state.resources)
    recorded = find_cluster(state.resources, state.cluster)
    rollout = replace(state.rollout, cluster_id=state.cluster_id)
    set_deadline(desired.limits.step)
    return export.with_records(desired, rollout, cluster=recorded, last_run=None)


async def probe_hosts(
    desired: Desired, existing: Collection[str], recreated: Collection[str]
) -> ProbeResult | None:
    """Observe the hosts of the `existing` members. Return None if they could not be checked."""
    members = tuple(member for member in desired.members if member.name in existing)
    not_checked = f"{desired.cluster} was not checked"
    try:
        # `Departures` has already checked the hosts of members that leave.
        checked = copy_with(desired, members=members, departed=())
        observation = await observe_now(checked, SECONDS * _slowness(desired), inspects=True)
    except OperationError as error:
        _warn_in_preview(f"{not_checked}: {error}")
        return None
    if not (observation.hosts or recreated or observation.mixed_up or _has_slow_host(observation)):
        problem = f"{not_checked}: {observation.unreachable_text}"
        _warn_in_preview(problem_with_fix(problem, _connection_fix(observation, desired)))
        return None
    return ProbeResult(desired=desired, recreated=frozenset(recreated), observation=observation)


def _warn_in_preview(text: str) -> None:
    """Print the warning only in a preview. In `pulumi up`, the rollout reports the problem."""
    if pulumi.runtime.is_dry_run():
        messages.warn(text)


def _slowness(desired: Desired) -> float:
    """Return the factor (at least 1) by which to extend the timeouts for checking the hosts.

    It is `limits.observe` divided by its default. Without the factor, slow hosts would time out,
    and every `pulumi up` would start a rollout.
    """
    return max(1, desired.limits.observe / DesiredLimits().observe)


def _has_slow_host(observation: Observation) -> bool:
    return any(host.slow for host in observation.unreachable)


def _connection_fix(observation: Observation, desired: Desired) -> Fix:
    if any(host.refused for host in observation.unreachable):  # only a host that answers can refuse
        repair_login = ByHand(
            task="repair_login", text="make sure that this machine can log in to the hosts"
        )
        return (fix_option(repair_login, AGAIN),)
    bring_back = bring_back_option(observation, desired)
    if observation.slow_hosts:
        return unreachable_fix(observation, desired)
    has_only_vms = all(member.data_volume for member in desired.members)
    if has_only_vms:
        return (bring_back,)
    set_address = ByHand(task="set_ssh_address", text="set `ssh_address` or `jump`")
    other_address = fix_option(set_address, AGAIN, when="SSH and etcd use different addresses")
    return (
        bring_back,
        other_address,
        *options_if_still_away(observation, desired, observation.why_unreachable),
    )


def print_warnings(result: ProbeResult) -> None:
    """Print a warning for each problem on the hosts that does not block or alter the changes."""
    with advice_for_cluster(result.desired):
        for finding in findings(result.observation, result.desired):
            messages.warn(str(finding))


def with_state(output: RolloutOutput, result: ProbeResult) -> RolloutOutput:
    """Return `output` with the cluster's health, warning count and problems taken from `result`."""
    desired = copy_with(result.desired, known_cluster=output.cluster_id)
    verdict = judge_cluster(result.observation, desired)
    warnings = len(verdict.findings) + bool(result.observation.unreachable)
    return replace(output, state=verdict.state, warnings=warnings, problems=verdict.problems)


async def issues_of_stack(stack: str, cluster: str) -> tuple[list[str], str]:
    """Return (health issues, "") for a cluster in `stack`, or ([], why it was not checked)."""
    try:
        desired, observation = await _observe_stack(stack, cluster)
    except OperationError as error:
        return [], str(error)
    if not observation.hosts:
        return [], observation.unreachable_text
    fix = f"'{command_line('status', stack)}' shows the fix"
    problems = [issue.headline for issue in health_issues(observation, desired)]
    wanted = version_numbers(desired.version)
    # A run that failed has recorded no history.
    if any(version_numbers(one.version) > wanted for one in observation.statuses.values()):
        problems.append(f"{typed_name(stack)} has not finished its return to an earlier release")
    return [f"{problem}; {fix}" for problem in problems], ""


async def cluster_ids(stack: str, cluster: str) -> tuple[str, ...]:
    """Return the cluster IDs that the hosts of `cluster` in `stack` report, or () on an error."""
    try:
        _, observation = await _observe_stack(stack, cluster)
    except OperationError:
        return ()
    return observation.cluster_ids


async def _observe_stack(stack: str, cluster: str) -> tuple[Desired, Observation]:
    """Return the desired state of a stack's last run, and what its hosts report now."""
    desired = without_client_hosts(await asyncio.to_thread(export.read_desired, stack, cluster))
    return desired, await observe_now(desired)


async def observe_now(
    desired: Desired, seconds: float | None = None, *, inspects: bool = False
) -> Observation:
    """Read the current state of member and client hosts, without waiting for any to boot.

    `seconds` is the timeout per member. `inspects` adds the checks that produce warnings.
    """
    client_seconds = CLIENT_SECONDS * _slowness(desired)
    async with Connections(all_logins(desired), desired.limits, patience=0) as hosts:
        observation = await observe_with_clients(desired, hosts, client_seconds, seconds)
        observation = await with_accounts(observation, desired, hosts)
        if not inspects:
            return observation
        writes = not pulumi.runtime.is_dry_run()
        return await with_inspections(observation, desired, hosts, writes=writes)


async def note_working_clients(result: ProbeResult) -> None:
    """Try the clients, so that the rollout of this run knows which of them worked before it."""
    desired = result.desired
    async with Connections(all_logins(desired), desired.limits, patience=0) as hosts:
        await ClientWatch(desired, hosts).note_working(result.observation)


def is_repair_needed(result: ProbeResult) -> bool:
    """Return whether the rollout must repair a cluster whose configuration did not change."""
    if result.recreated:  # then its inputs change
        return False
    if _has_slow_host(result.observation):
        return True  # the rollout waits for limits.observe
    if is_check_due(result.observation, result.desired):
        return True
    if not is_done(plan_reachable(result.observation, result.desired)):
        return True  # the rollout also reports a refusal
    if judge_cluster(result.observation, result.desired).failures(Request.UP):
        return True
    if result.observation.unreachable and not pulumi.runtime.is_dry_run():
        with advice_for_cluster(result.desired):
            _warn_of_unreachable_hosts(result.observation, result.desired)
    return False


def _warn_of_unreachable_hosts(observation: Observation, desired: Desired) -> None:
    advice = preview(observation, desired).advice
    messages.warn(
        paragraphs([describe_cluster(observation, desired), left_out_text(observation), advice])
    )


def print_preview(
    result: ProbeResult,
    joining: Collection[str],
    installing: Collection[str] = (),
    changes: Changes = NO_CHANGES,
) -> None:
    """Print the state of the cluster, the changes and the plan. Raise RunError for a refusal."""
    print_warnings(result)
    show_review(review_run(result, joining, installing, changes))


def early_refusal(
    result: ProbeResult,
    joining: Collection[str],
    installing: Collection[str] = (),
    changes: Changes = NO_CHANGES,
) -> Review | None:
    """Return the summary (`Review`) of this run if its change would be refused, or else None."""
    if may_prepare_restore(result.observation, result.desired, result.recreated):
        return None
    review = review_run(result, joining, installing, changes)
    return review if review.refusal else None


def review_run(
    result: ProbeResult, joining: Collection[str], installing: Collection[str], changes: Changes
) -> Review:
    """Return a summary of the cluster's state, the changes, and the planned steps or refusal.

    `installing` lists the members whose hosts have lost files. If there are any, a refusal is only
    a warning: the missing files may be its cause, and a restore needs them too. `pulumi up`
    therefore starts, installs the files, and only then refuses the change if necessary.
    """
    desired = result.desired
    prepared = [_after_pulumi(host, changes) for host in result.observation.hosts]
    observation = result.observation.with_hosts(*prepared)
    explain = partial(with_reason, changes, desired)
    with advice_for_cluster(desired):
        expected = preview(observation, desired, result.recreated, joining, explain)
    is_ours = refuse_hosts(observation, desired) is None
    installation = []
    if installing and is_ours:
        installation.append(f"install the missing files on {', '.join(sorted(installing))}")
    health = describe_cluster(observation, desired, besides=expected.issues)
    review = _with_plan(Review(cluster=desired.cluster, state=health), expected, installation)
    evidence = describe_evidence(observation, desired, besides=expected.issues)
    review = replace(review, remarks=(*evidence, *review.remarks))
    if changes.edits and review.plan == NO_STEPS:
        review = replace(review, plan=ONLY_OUTSIDE_ETCD)
    cautions = find_cautions(changes, result.recreated, stops_service=expected.stops_service)
    return review.with_changes(changes, cautions)


def _after_pulumi(host: ObservedHost, changes: Changes) -> ObservedHost:
    """Return the host with the desired file set, and without a data volume that is replaced."""
    hypervisor = ("members", host.name, "hypervisor")
    is_moved = changes.keys_below(hypervisor, ("hypervisors", changes.text(*hypervisor), "pool"))
    if changes.data_sizes.get(host.name) and (is_moved or not changes.keeps_data_size(host.name)):
        host = copy_with(host, disk_size=0, disk_free=0)  # unknown
    return copy_with(host, missing=())


def _with_plan(review: Review, expected: Preview, installation: list[str]) -> Review:
    """Return `review` with the steps or refusal from `expected`, after `installation`."""
    if expected.refusal and installation:
        refusal = f"Without the missing files, 'pulumi up' would be refused: {expected.refusal}"
        steps = PlanText((*installation, "check the cluster again"))
        return replace(review, remarks=(refusal,), plan=steps, is_warning=True)
    if expected.refusal:
        return replace(review, refusal=expected.refusal)
    if expected.blind:
        problem = f"these hosts are unreachable, and are skipped: {expected.blind}"
        if expected.plan is None:
            cause = f"no plan, because not every host answers: {expected.blind}"
            problem = paragraphs([cause, "'pulumi up' checks the hosts again."])
        remarks = (problem, expected.advice)
        return replace(review, remarks=remarks, plan=expected.plan, is_warning=True)
    steps = (expected.plan or NO_STEPS).after(installation)
    return replace(review, remarks=(expected.advice,), plan=steps)
