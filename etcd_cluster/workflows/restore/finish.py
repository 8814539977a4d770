"""Replaces the members' data with a prepared snapshot, and tests the result as a client."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from etcd_cluster.advice.actions import AGAIN, UP_WITHOUT_PREVIEW, ByHand, Command
from etcd_cluster.advice.errors import NotHealthyError, OperationError, RefusalError, ScriptError
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.apply.history import note_source
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.text_layout import with_period
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.votes import observe_with_votes
from etcd_cluster.plan.client_hosts.restore import with_api_server_steps
from etcd_cluster.plan.planner import Planner
from etcd_cluster.plan.questions import members_in_firewalls
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.restore.clients import may_have_kubernetes
from etcd_cluster.plan.restore.file_sets import not_as_configured
from etcd_cluster.plan.restore.participants import participants, running_among, without_broken_hosts
from etcd_cluster.plan.restore.planner import plan_restore
from etcd_cluster.plan.restore.quota import larger_quota_actions
from etcd_cluster.plan.restore.unfinished import (
    abort_obstacle,
    begun_restore,
    options_to_end_restore,
    restore_command,
)
from etcd_cluster.plan.steps import Plan, Refusal, Step
from etcd_cluster.ssh.etcdctl import TEST_KEY
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.accounts import UNLOCK, denial_text, tools_user
from etcd_cluster.state.causes import damage_cause
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import SnapshotClients
from etcd_cluster.state.space import database_sizes
from etcd_cluster.workflows.restore.client_hosts import finish_clients
from etcd_cluster.workflows.restore.proposal import Proposal
from etcd_cluster.workflows.restore.result import RestoreOutcome, RestoreResult, restore_result
from etcd_cluster.workflows.restore.script_errors import with_fix


@dataclass(frozen=True, kw_only=True)
class PreparedRestore:
    """A snapshot that has been restored on every host, next to the member's current data."""

    observation: Observation  # the observation before the preparation
    desired: Desired  # with only the members that get the snapshot
    restored: Desired  # the same, with the file set that each member starts with
    proposal: Proposal


async def refuse_other_participants(
    prepared: PreparedRestore, roster: Desired, hosts: Hosts
) -> Observation:
    """Return a new observation. Raise RefusalError if members or lost hosts have changed.

    `roster` has all members, also the lost ones. One may have come back during the question.
    """
    lost = prepared.proposal.lost
    complete = await observe_with_votes(roster, hosts)
    observation = without_broken_hosts(complete, lost)
    taking_part = participants(complete, roster, lost)
    if isinstance(taking_part, Refusal):
        raise taking_part.error()
    has_same_members = members_in_firewalls(observation) == members_in_firewalls(
        prepared.observation
    )
    has_returned = set(running_among(observation, lost)) - set(prepared.proposal.running)
    if taking_part.names != prepared.desired.names or has_returned or not has_same_members:
        raise RefusalError("the members have changed in the meantime.", fix_option(AGAIN))
    return complete


async def begin_restore(prepared: PreparedRestore, hosts: Hosts) -> RestoreOutcome:
    """Run a prepared restore to completion. Refuse if another run has replaced the cluster."""

    def plan_steps(observation: Observation, desired: Desired) -> Plan | Refusal:
        if _is_outdated(prepared, observation):
            return refusal("another run changed the cluster in the meantime.", fix_option(AGAIN))
        return plan_restore(observation, desired, prepared.proposal.snapshot)

    proposal = prepared.proposal
    return await finish_restore(
        prepared.desired,
        prepared.restored,
        proposal.reinstalled,
        hosts,
        snapshot=proposal.snapshot.clients,
        source=proposal.snapshot.source,
        planner=plan_steps,
    )


async def finish_restore(
    desired: Desired,
    restored: Desired,
    reinstalled: tuple[str, ...],
    hosts: Hosts,
    *,
    snapshot: SnapshotClients,
    source: str,
    planner: Planner = plan_restore,
) -> RestoreOutcome:
    """Apply all remaining steps of a restore, which an earlier run may have started.

    `restored` is `desired` with the release, settings and certificates that each member starts
    with. `reinstalled` lists the members that are skipped because their hosts have no etcd or data.
    """

    def plan_steps(observation: Observation, desired: Desired) -> Plan | Refusal:
        return with_api_server_steps(planner(observation, desired), observation, desired)

    note_source(source)
    done: list[Step] = []
    try:
        observation = await follow_plan(plan_steps, restored, hosts, done, reads_accounts=True)
    except (NotHealthyError, ScriptError) as error:
        observation = await observe(restored, hosts)
        if begun_restore(observation) is None:
            raise
        raise _unfinished_error(error, observation, desired, restored) from None
    await _test_as_client(observation, desired, hosts)
    result = restore_result(observation, desired, not_as_configured(restored, desired), reinstalled)
    clients = await finish_clients(done, observation, desired, hosts, snapshot, is_restored=True)
    has_kubernetes = may_have_kubernetes(snapshot, desired)
    result = replace(result, source=source, clients=clients, has_kubernetes=has_kubernetes)
    return _outcome(result, str(result))


async def confirm_earlier_restore(
    source: str, desired: Desired, observation: Observation, hosts: Hosts
) -> RestoreOutcome:
    """Test a write and a read, and report that the requested snapshot is already restored."""
    text = (
        f"{desired.cluster} was restored from this snapshot already, so nothing was changed. "
        f"The source is {source}. To lose what was written since then, add --again"
    )
    try:
        # The run that restored it may have been killed before this test.
        await _test_as_client(observation, desired, hosts)
    except OperationError as error:
        raise OperationError(f"{text}.\n{error.problem}", *error.fix) from None
    return _outcome(replace(restore_result(observation, desired), source=source), text)


def untried_members(observation: Observation, restored: Desired) -> tuple[str, ...]:
    """Return the members whose files in `restored` differ from those they last ran healthy with."""
    return tuple(
        target.name
        for target in restored.members
        if observation[target.name].last_good != target.file_set.id
    )


def _is_outdated(prepared: PreparedRestore, observation: Observation) -> bool:
    """Return whether another restore has started, or the cluster ID changed, since `prepared`."""
    begun = {host.restore_token for host in observation.hosts if host.restore_token}
    finished = {identity.token for identity in observation.identities.values()}
    if prepared.proposal.snapshot.token in begun | finished:
        return False
    return bool(begun) or observation.cluster_ids != prepared.observation.cluster_ids


def _unfinished_error(
    error: OperationError, observation: Observation, desired: Desired, restored: Desired
) -> OperationError:
    if isinstance(error, ScriptError):
        error = with_fix(error, other_sources=())
    outcome = "The restore is not finished."
    is_damaged = any(damage_cause(host, observation) for host in observation.hosts)
    if isinstance(error, NotHealthyError) and is_damaged and not abort_obstacle(observation):
        note = "This aborts it: it cannot be finished with damaged data. Then restore again."
        abort = fix_option(restore_command(desired, "--abort"), note=note)
        return OperationError(error.parts, abort, issues=error.issues).with_outcome(outcome)
    fix_options = list(error.fix)
    if isinstance(error, NotHealthyError) and error.unhealthy:
        untried = error.unhealthy.intersection(untried_members(observation, restored))
        fix_options += _other_file_set_options(
            desired.stack, not_as_configured(restored, desired), untried
        )
    fix_options += options_to_end_restore(observation, desired)
    return OperationError(error.parts, *fix_options, issues=error.issues).with_outcome(outcome)


def _other_file_set_options(
    stack: str, kept: Collection[str], untried: Collection[str]
) -> Iterator[FixOption]:
    """Yield fixes for restored members that may be unhealthy because of their file set.

    A file set is a member's release, settings and certificates. The members in `kept` were started
    with the last one that worked for them. Those in `untried` were started with the configured one,
    with which they have never been healthy.
    """
    if untried:
        yield fix_option(
            ByHand(task="correct_configuration", text="correct the configuration"),
            UP_WITHOUT_PREVIEW,
            when="the cause is the configured file set, "
            f"with which {comma_list(untried)} never became healthy",
            note="It uploads the files, and then refuses to continue.",
        )
    if kept:
        yield fix_option(
            Command(arguments=("restore", "--finish", "--as-configured"), stack=stack),
            when=f"the last good file set of {comma_list(kept)} cannot work any more",
        )


async def _test_as_client(observation: Observation, desired: Desired, hosts: Hosts) -> None:
    """Write and read a test key at each member's client URL, or raise OperationError."""

    def test_script(name: str) -> Script:
        values = {"ENDPOINT": desired.member(name).client_url, "KEY": f"{TEST_KEY}/{name}"}
        return Script("try_client", values)

    try:
        await run_on_hosts(hosts, desired.names, test_script)
    except ScriptError as error:
        raise _client_test_error(error, observation, desired) from None


def _client_test_error(
    error: ScriptError, observation: Observation, desired: Desired
) -> OperationError:
    problem = (
        f"{desired.cluster} has the data of the snapshot, "
        f"but a write and a read at {error.name} failed: {error.stderr}\n"
    )
    if "space exceeded" in error.stderr:
        free_space = Command(arguments=("free-space",), stack=desired.stack)
        size = max(database_sizes(observation).values(), default=0)
        return OperationError(
            f"{problem}The database is full.",
            fix_option(*larger_quota_actions(size, desired)),
            fix_option(free_space, when="the snapshot has many old revisions or deleted keys"),
        )
    if "permission denied" in error.stderr:
        has_plan = desired.authentication is not None
        cause = f"The cause: {denial_text([tools_user(error.name)])}"
        problem += f"{problem_with_fix(with_period(cause), () if has_plan else UNLOCK)}\n"
    status = Command(arguments=("status",), stack=desired.stack)
    return OperationError(problem, fix_option(status, note="It shows what to do."))


def _outcome(result: RestoreResult, text: str) -> RestoreOutcome:
    return RestoreOutcome(text, result.as_json, result.clients.has_failed)
