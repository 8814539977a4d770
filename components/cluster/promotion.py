"""Blocks changes until another stack has run them successfully (promotion).

It also records what this stack runs, for the stacks that follow it.
"""

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

import pulumi

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.stack_names import backend_name, is_outputs_file
from etcd_cluster.components.cluster.rollout import BootstrapAndRollout
from etcd_cluster.components.common.base_component import run_in_thread
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.saved_plans import is_bound_to_plan, unknown_in_preview
from etcd_cluster.components.engine.stack_state import (
    UnreadableStackError,
    last_outputs,
    own_name,
)
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.promotion import Promotion
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.environments import gate
from etcd_cluster.environments.history import (
    OUTPUT,
    History,
    history_from_outputs,
    timestamp,
    with_health_check,
)
from etcd_cluster.environments.history_gaps import completed_history
from etcd_cluster.environments.profiles import effective_history
from etcd_cluster.environments.values import PROFILE, PROFILE_KEYS, comparable_values
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.export import read_resources
from etcd_cluster.stack.histories import whole_history
from etcd_cluster.stack.other_stacks import counterpart_among, read_counterpart
from etcd_cluster.stack.project import promotion_circle
from etcd_cluster.stack.run_notes import note_override
from etcd_cluster.state.recorded import (
    ROLLOUT,
    LastRun,
    Resources,
    begun_record,
)

# The output that records the override reasons that were used, by timestamp.
OVERRIDES = "promotion_overrides"


def record_history(
    spec: ClusterSpec, state: RecordedState, cluster: BootstrapAndRollout
) -> Mapping[str, Any]:
    """Store in `state.outputs` since when each release and setting has been running healthy.

    A failed run stores nothing there. So return the values that this run takes back, for
    `record_begun_run` to store at once.
    """
    last = state.last
    previous = _own_history(state)
    values = comparable_values(spec)
    begun = gate.begun_returns(previous, begun_record(state.resources, state.cluster), values)
    before = gate.with_returns(previous, begun)
    overrides = last.promotion_overrides
    reason = spec.configuration.promotion.reason if spec.configuration.promotion else ""

    def outputs_after(rollout: list[Any]) -> pulumi.Input[tuple[History, Mapping[str, str]]]:
        _, waiting, left_out, is_applied = rollout
        if waiting or left_out or not is_applied:
            has_returns = is_applied and before != previous  # a file of outputs must show them too
            return before if has_returns else last.healthy_since or {}, overrides
        now = datetime.now(UTC)
        history = with_health_check(before, values, now)
        has_changed = effective_history(history) != effective_history(previous)
        used = {timestamp(now): reason} if has_changed and _is_unused(reason, last) else {}
        recorded = history, {**overrides, **used}
        has_new_time = history != previous
        return unknown_in_preview(recorded) if has_new_time and is_bound_to_plan() else recorded

    rollout = pulumi.Output.all(
        cluster.cluster_id, cluster.waiting, cluster.left_out, cluster.applied
    )
    outputs = rollout.apply(outputs_after)
    state.outputs[OUTPUT] = outputs[0]
    if overrides or reason:
        state.outputs[OVERRIDES] = outputs[1]
    return begun


def _is_unused(reason: str, last: LastRun) -> bool:
    """Return whether `promotion.override` gives a reason that no earlier change has used."""
    return bool(reason) and reason not in last.promotion_overrides.values()


def _own_history(state: RecordedState) -> History:
    history = state.last.healthy_since or {}
    try:
        return whole_history(_backend_name(pulumi.get_stack()), state.cluster, history)
    except OperationError:
        # pulumi may not be on PATH. The engine has the state too, but without its times.
        return completed_history(history, _own_resources(state), datetime.now(UTC))


def _own_resources(state: RecordedState) -> Resources:
    """Return this cluster's resources, matched by name because the engine reports no parents."""
    prefix = f"{state.cluster}-"
    return [resource for resource in state.resources if resource.name.startswith(prefix)]


def check_changes(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if a change must first prove healthy in the stack `promotion.from`."""
    promotion = spec.configuration.promotion
    if promotion is None:
        return
    changes = _gated_changes(spec, promotion, state)
    has_override = _is_unused(promotion.reason, state.last)
    source = gate.describe_source(promotion.source)
    if changes and has_override:
        note_override(own_name(), spec.name, promotion.reason)
        lines = "".join(f"\n  - {change}" for change in changes)
        messages.warn(
            f"promotion.override allows this change, so {source} was not checked: "
            f"{promotion.reason}{lines}"
        )
        return
    reasons = _reasons_to_wait(promotion, changes, state)
    if reasons and changes:
        raise messages.run_error(
            gate.refusal_text(pulumi.get_stack(), promotion.source, reasons, promotion.reason)
        )
    if reasons:
        messages.warn(
            "the next change of release or settings will be refused until this is repaired: "
            f"{reasons[0]}"
        )
    elif has_override:
        messages.warn(
            "promotion.override is set, but no change of this run has to wait. "
            f"Remove it, or a later change can pass without a check of {source}"
        )


def _gated_changes(
    spec: ClusterSpec, promotion: Promotion, state: RecordedState
) -> list[gate.Change]:
    """Return the changes that another stack must run first; none for a new or restored cluster."""
    cluster_id = state.last.cluster_id
    history = _own_history(state)
    if not history:
        if cluster_id:
            messages.warn(
                "promotion is not checked in this run, "
                f"because an earlier version of this program changed {pulumi.get_stack()} last. "
                "This run records what the cluster runs, and the next change is checked"
            )
        return []
    changes = gate.gated_changes(history, comparable_values(spec), promotion.exceptions)
    if changes and cluster_id and _accepts_restored_cluster(spec, cluster_id, state):
        messages.warn(
            "promotion is not checked in this run, "
            f"because restored_cluster is {spec.restored_cluster}, "
            f"and the last run recorded the cluster {cluster_id}. "
            "If you did not restore a snapshot since then, remove restored_cluster"
        )
        return []
    return changes


def _accepts_restored_cluster(spec: ClusterSpec, last_cluster: str, state: RecordedState) -> bool:
    """Return whether `restored_cluster` gives a new cluster ID that this run will record.

    The user can leave `restored_cluster` in the configuration. After another restore, its ID is
    that of a cluster that no longer exists, so the ID is also compared with those on the hosts.
    """
    last_restored = state.recorded_input(ROLLOUT).restored_cluster
    if spec.restored_cluster in {None, last_cluster, last_restored}:
        return False
    if not spec.configuration.probe:
        return True
    from etcd_cluster.components.bridge.probe import cluster_ids  # noqa: PLC0415  slow to import

    on_hosts = run_in_thread(cluster_ids(_backend_name(pulumi.get_stack()), spec.name))
    # Without any ID, the cluster may have been restored onto new hosts.
    return not on_hosts or spec.restored_cluster in on_hosts


def _reasons_to_wait(
    promotion: Promotion, changes: list[gate.Change], state: RecordedState
) -> list[str]:
    """Return why the source stack blocks `changes` (or any future change), or [] if it does not."""
    other = promotion.source
    # Stack configuration files describe only the clusters of `EtcdCluster`.
    if state.is_stack_cluster and (stacks := promotion_circle(own_name(), other)):
        order = " waits for ".join(stacks)
        problem = f"promotion.from forms a cycle, in which no stack can change first: {order}"
        return [f"{problem}; remove promotion from one of these stacks"]
    try:
        source = _source_cluster(other, state, has_changes=bool(changes))
        history = history_from_outputs(other, source.last_run)
        if any(change.key in {PROFILE, *PROFILE_KEYS} for change in changes):
            history = whole_history(_backend_name(other), source.name, history)
    except OperationError as error:
        return [str(error)]
    history = gate.with_returns(history, begun_record(source.resources, source.name))
    if reasons := gate.reasons_to_wait(changes, promotion, history, datetime.now(UTC)):
        return reasons
    if changes and not is_outputs_file(other):
        return _health_issues(other, source.name)
    return []


def _backend_name(stack: str) -> str:
    return stack if is_outputs_file(stack) else backend_name(stack, own_name())


def _source_cluster(other: str, state: RecordedState, *, has_changes: bool) -> RecordedCluster:
    """Return the cluster in the stack `other` from which changes are promoted.

    If that stack has a different passphrase, the engine returns only its stack outputs, which
    describe only its `EtcdCluster`. The Pulumi CLI shows all clusters, but is slower.
    """
    own = RecordedCluster(name=state.cluster, is_stack_cluster=state.is_stack_cluster)
    if is_outputs_file(other):
        return read_counterpart(other, own)
    stack_cluster = RecordedCluster(name="", last_run=_stack_outputs(other))
    if (
        own.is_stack_cluster
        and stack_cluster.last_run.healthy_since is not None
        and not has_changes
    ):
        return stack_cluster
    try:
        resources = read_resources(_backend_name(other), secrets=False)
    except OperationError:
        if own.is_stack_cluster:  # pulumi may not be on PATH
            return stack_cluster
        raise
    return counterpart_among(other, resources, own)


def _stack_outputs(other: str) -> LastRun:
    try:
        return last_outputs(other)
    except UnreadableStackError as error:
        if not error.is_missing:
            raise OperationError(str(error)) from None
        raise OperationError(
            f"the stack {error.stack} does not exist; correct promotion.from, or create the stack"
        ) from None


def _health_issues(other: str, cluster: str) -> list[str]:
    """Return the health issues of `cluster` in the stack `other`, or [] if it cannot be checked."""
    from etcd_cluster.components.bridge import probe  # noqa: PLC0415  slow to import

    issues, why_unchecked = run_in_thread(probe.issues_of_stack(_backend_name(other), cluster))
    if why_unchecked:
        messages.inform(f"the members of {other} were not checked: {why_unchecked}")
    return issues
