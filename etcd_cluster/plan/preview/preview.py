"""Describes a running cluster before a change: its state, and the plan or the refusal. Pure."""

from collections.abc import Callable, Collection, Sequence

from pydantic import Field, computed_field

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.names import group_by_text
from etcd_cluster.common.record import Record
from etcd_cluster.plan.adoption.look import describe_formers, describe_takeovers
from etcd_cluster.plan.client_hosts.preview import describe_leaving, with_steps_after_leaving
from etcd_cluster.plan.client_hosts.warnings import client_warnings
from etcd_cluster.plan.lost_quorum import can_vms_bring_quorum, options_for_failed_disks
from etcd_cluster.plan.members.departures import refuse_departed
from etcd_cluster.plan.planner import plan, refuse_foreign
from etcd_cluster.plan.preview.blocked import refuse_replacements
from etcd_cluster.plan.preview.metrics_port import refuse_taken_port
from etcd_cluster.plan.preview.plan_text import PlanText, with_first_files
from etcd_cluster.plan.preview.summary import (
    describe_cluster,
    describe_steps,
    options_to_unpause,
    stops_service,
)
from etcd_cluster.plan.questions import with_only
from etcd_cluster.plan.refusals import IssueRefusal, comma_list, mixed_up_hosts
from etcd_cluster.plan.restore.unfinished import refuse_during_restore, restore_command
from etcd_cluster.plan.rollout.down_members import members_for_quorum
from etcd_cluster.plan.steps import (
    Plan,
    Refusal,
    RemoveMember,
    ReplaceMember,
    Roll,
    Step,
    is_done,
)
from etcd_cluster.plan.unreachable import (
    can_skip_unreachable,
    issues_blocking_quorum,
    options_while_unreachable,
    refuse_unreachable,
)
from etcd_cluster.state.adoption.stages import former_etcds, members_to_take_over
from etcd_cluster.state.causes import known_cause
from etcd_cluster.state.client_hosts.hosts import without_client_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues, repair_action
from etcd_cluster.state.journal import is_stalled
from etcd_cluster.state.links import repair_links_action
from etcd_cluster.state.member_list import listed_entry, matches_entry
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.replacement_order import replacement_order
from etcd_cluster.state.unreachable import bring_back_option, options_if_still_away

Explain = Callable[[Step], Step]


class Preview(Record):
    """The state of the cluster as text, and its plan, a refusal, or the unreachable hosts."""

    state: str
    plan: PlanText | None = Field(default=None, exclude=True)
    stops_service: bool = Field(default=False, exclude=True)
    refusal: str = ""
    issues: tuple[HealthIssue, ...] = Field(default=(), exclude=True)  # those that `refusal` states
    blind: str = ""  # the unreachable hosts; if set, `plan` has only the steps that can still run
    blind_problem: str = Field(default="these hosts are unreachable", exclude=True)
    # The fix as text, if `refusal` does not include it and `pulumi up` alone is not enough.
    advice: str = ""
    fix: Fix = ()  # what to do now; none if nothing is left to do

    @computed_field  # type: ignore[prop-decorator]
    @property
    def steps(self) -> str:
        """The plan in one line, for `status --json`; empty if there is none."""
        return self.plan.line if self.plan else ""


def preview(
    observation: Observation,
    desired: Desired,
    recreated: Collection[str] = (),
    joining: Collection[str] = (),
    explain: Explain = lambda step: step,
) -> Preview:
    """Return the state of the cluster and what `pulumi up` would do to it.

    Pulumi creates new machines for the `recreated` members, so these need not be reachable.
    `joining` lists the members to add; any that are already in the cluster are removed first.
    `explain` returns a step with its reason added.
    """
    if members_to_take_over(observation, desired) and not observation.mixed_up:
        return _preview_adoption(observation, desired)
    state = describe_cluster(observation, desired)
    if refusal := mixed_up_hosts(observation.mixed_up) or refuse_departed(observation, desired):
        return _preview_refusal(state, refusal)
    if unreachable := sorted(set(desired.names) - {*observation.reached, *recreated}):
        return _preview_unreachable(observation, desired, state, unreachable, explain)
    if recreated and not observation.has_member_files:
        if desired.known_cluster:
            blind = observation.unreachable_text or "their machines are recreated"
            return Preview(state=state, blind=blind)
        text = f"bootstrap the cluster when the machines of {comma_list(recreated)} are created"
        clients = [client.name for client in desired.declared]
        return Preview(state=state, plan=with_first_files((text,), clients))

    planned = (
        refuse_foreign(observation, desired)
        or refuse_replacements(observation, desired, recreated, joining)
        or refuse_taken_port(observation, desired)
        or _plan_with_clients(observation, desired, recreated, joining)
    )
    if isinstance(planned, Refusal):
        return _preview_refusal(state, planned)
    steps = _without_steps_of_pulumi(planned, observation, desired, recreated, joining)
    replacements = _describe_replacements(observation, desired, recreated, joining)
    explained = tuple(map(explain, (*replacements, *steps)))
    size = len(desired.members)
    described = describe_steps(explained, size).after(
        describe_leaving(observation, desired, joining)
    )
    result = Preview(state=state, plan=described, stops_service=stops_service(steps, size))
    reverted = members_for_quorum(observation, desired)
    if issues := _issues_for_a_person(observation, desired, {*recreated, *joining, *reverted}):
        repair = (
            fix_option(repair_action(issues)),
            *options_for_failed_disks(observation, desired),
        )
        return copy_with(result, advice=problem_with_fix("", repair), fix=repair)
    fix = _options_to_continue(steps, observation, desired) or _option_for_clients(
        observation, desired
    )
    if not fix and observation.known_broken_links:  # a separate warning prints the text
        fix = (fix_option(repair_links_action(observation.known_broken_links)),)
    return copy_with(result, fix=fix)


def _preview_refusal(state: str, refusal: Refusal) -> Preview:
    stated = refusal.stated if isinstance(refusal, IssueRefusal) else ()
    return Preview(
        state=state,
        refusal=refusal.message,
        issues=(*stated, *refusal.issues),
        fix=refusal.fix,
    )


def _option_for_clients(observation: Observation, desired: Desired) -> Fix:
    """Return the fix for the first problem with a client, or () if there is none.

    The preview does not print this fix, because a separate warning already does.
    """
    return next((problem.fix for problem in client_warnings(observation, desired)), ())


def _preview_adoption(observation: Observation, desired: Desired) -> Preview:
    state = describe_cluster(observation, desired)
    planned = plan(observation, desired)
    if isinstance(planned, Refusal):
        return _preview_refusal(state, planned)
    formers = former_etcds(observation)
    steps = describe_steps(planned, len(desired.members))
    advice = f"{describe_formers(formers)}\n{describe_takeovers(formers)}" if formers else ""
    return Preview(state=state, plan=steps, advice=advice, fix=(fix_option(UP),))


def _preview_unreachable(
    observation: Observation,
    desired: Desired,
    state: str,
    unreachable: Sequence[str],
    explain: Explain,
) -> Preview:
    issues = issues_blocking_quorum(observation, desired)
    if refusal := refuse_during_restore(observation, desired):
        fix = refusal.fix  # `pulumi up` replaces no host before the restore has ended
    elif observation.has_member_files or desired.known_cluster:
        fix = options_while_unreachable(observation, desired, unreachable, issues)
    else:
        fix = (
            bring_back_option(observation, desired, unreachable),
            *options_if_still_away(observation, desired, unreachable),
        )
    reasons = group_by_text(
        (name, observation.unreachable_host(name).reason) for name in unreachable
    )
    planned = plan(observation, desired)
    steps = None
    if not isinstance(planned, Refusal) and can_skip_unreachable(observation, desired):
        steps = describe_steps(tuple(map(explain, planned)), len(desired.members))
    return Preview(
        state=state,
        plan=steps,
        blind="; ".join(reasons),
        blind_problem=observation.unreachable_problem,
        advice=problem_with_fix("", fix),
        fix=fix,
    )


def _plan_with_clients(
    observation: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> Plan | Refusal:
    """Plan member and client changes, assuming that clients no longer use the replaced members."""
    if not recreated and not joining:
        return _plan_after_replacements(observation, desired, joining)
    planned = _plan_after_replacements(observation, without_client_hosts(desired), joining)
    if isinstance(planned, Refusal):
        return planned
    planned = _without_steps_of_pulumi(planned, observation, desired, recreated, joining)
    return with_steps_after_leaving(planned, observation, desired, joining)


def _plan_after_replacements(
    observation: Observation, desired: Desired, joining: Collection[str]
) -> Plan | Refusal:
    """Plan for the reachable members, assuming that Pulumi has already replaced any machines."""
    if not observation.has_quorum and can_vms_bring_quorum(observation, desired):
        return ()  # the rollout plans when the new VMs have started with their data
    if observation.unreachable and not observation.identities:
        return ()  # an unfinished bootstrap cannot be judged without all its members
    reached = with_only(desired, observation.reached)
    # A member that joins again gets new data first, so its previous errors do not count.
    rejoining = [copy_with(host, journal="") for host in observation.hosts if host.name in joining]
    expected = copy_with(observation.with_hosts(*rejoining), unreachable=())
    planned = plan(expected, reached)
    if not isinstance(planned, Refusal):
        return planned
    if not observation.has_quorum:  # it may need the members that are left out here
        return refuse_unreachable(observation, desired) or planned
    # A rejoining member that is down causes no refusal, because Pulumi replaces it first.
    down = [host for host in rejoining if host.data and host.status is None]
    if not down:
        return planned
    emptied = [copy_with(host, data=False) for host in down]
    return plan(expected.with_hosts(*emptied), reached)


def _without_steps_of_pulumi(
    steps: Plan,
    observation: Observation,
    desired: Desired,
    recreated: Collection[str],
    joining: Collection[str],
) -> Plan:
    """Remove the steps that Pulumi makes unnecessary by replacing a member's machine."""
    replaced_urls = {desired.member(name).peer_url for name in recreated}
    replaced_urls.update(_moving_members(observation, desired, joining))

    def is_done_by_pulumi(step: Step) -> bool:
        if isinstance(step, RemoveMember):
            return step.peer_url in replaced_urls
        return isinstance(step, Roll) and step.members[0] in recreated

    return tuple(step for step in steps if not is_done_by_pulumi(step))


def _describe_replacements(
    observation: Observation, desired: Desired, recreated: Collection[str], joining: Collection[str]
) -> list[Step]:
    """Return steps that describe what Pulumi does to each member before the plan starts."""
    moving = sorted(_moving_members(observation, desired, joining).values())
    changes = [(name, "leaves its previous host") for name in moving]
    for name in replacement_order({*recreated, *joining}, desired.urgent_vms):
        entry = listed_entry(observation, desired, name)
        if name not in joining:
            changes.append((name, "stops, and starts again when its machine is created"))
        elif name in recreated and entry:
            changes.append((name, "is replaced when its machine is created"))
        elif name in recreated:
            changes.append((name, "joins when its machine is created"))
        elif entry and name in observation.reached and matches_entry(observation[name], entry):
            changes.append((name, "leaves, and joins again without data"))
    return [ReplaceMember(members=(name,), text=text) for name, text in changes]


def _moving_members(
    observation: Observation, desired: Desired, joining: Collection[str]
) -> dict[str, str]:
    """Return the names of the members that move to another host, by their previous peer URL."""
    return {
        entry.peer_url: entry.name
        for entry in observation.member_list
        if entry.name in joining and entry.peer_url != desired.member(entry.name).peer_url
    }


def _issues_for_a_person(
    observation: Observation, desired: Desired, replaced: Collection[str]
) -> list[HealthIssue]:
    """Return the health issues that no step fixes: known host faults and repeated crashes."""
    faulty = {
        host.name
        for host in observation.hosts
        if known_cause(host, observation)
        or host.is_failing
        or is_stalled(host)
        or host.unit.is_queued
    }
    faulty.difference_update(replaced)
    return [
        issue
        for issue in health_issues(observation, desired)
        if issue.member in faulty and issue.fix
    ]


def _options_to_continue(steps: Plan, observation: Observation, desired: Desired) -> Fix:
    if not steps and observation.awaits_restore:  # the backup warning prints the text
        restore = restore_command(desired, "--from", "latest")
        # Clients may have written since the hosts last tried a backup.
        return (
            fix_option(restore, when="you need the data of the previous cluster", loses_data=True),
        )
    if not steps:
        return ()
    if is_done(steps):
        return options_to_unpause(desired)
    return (fix_option(UP),)
