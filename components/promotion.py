"""Lets changes wait until another stack has run them, and records what this stack runs, for stacks that follow it."""

import json
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

import pulumi

from etcd_cluster.components.cluster.cluster import Cluster
from etcd_cluster.components.component import run_in_thread
from etcd_cluster.components.stack_state import (
    UnreadableStackError,
    last_outputs,
    own_name,
    recorded_resources,
)
from etcd_cluster.config.promotion import Promotion
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.stack_names import backend_name, is_outputs_file
from etcd_cluster.operations.commands.shared.histories import whole_history
from etcd_cluster.operations.environments import gate
from etcd_cluster.operations.environments.history import (
    OUTPUT,
    History,
    history_from_outputs,
    timestamp,
    with_health_check,
)
from etcd_cluster.operations.environments.history_gaps import completed_history
from etcd_cluster.operations.environments.profiles import effective_history
from etcd_cluster.operations.environments.values import PROFILE, PROFILE_KEYS, comparable_values
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack.export import COMMAND
from etcd_cluster.operations.stack.outputs import read_outputs_file
from etcd_cluster.operations.stack.project import promotion_circle

OVERRIDES = (
    "promotion_overrides"  # the output with each reason that was written with a change, by time
)


def record_history(spec: ClusterSpec, last: Mapping[str, Any], cluster: Cluster) -> None:
    """Exports since when the cluster runs each value. `last` has the outputs of the last run."""
    former = _own_history(last)
    used: Mapping[str, str] = last.get(OVERRIDES) or {}
    reason = spec.promotion.reason if spec.promotion else ""

    def after(rollout: list[Any]) -> tuple[History, Mapping[str, str]]:
        now, (_, waiting, applied) = datetime.now(UTC), rollout
        if waiting or not applied:
            return last.get(OUTPUT) or {}, used
        history = with_health_check(former, comparable_values(spec), now)
        has_changed = effective_history(history) != effective_history(former)
        is_new = reason and reason not in used.values() and has_changed
        return history, {**used, timestamp(now): reason} if is_new else used

    healthy = pulumi.Output.all(cluster.cluster_id, cluster.waiting, cluster.applied).apply(after)
    pulumi.export(OUTPUT, healthy[0])
    if used or reason:
        pulumi.export(OVERRIDES, healthy[1])


def _own_history(last: Mapping[str, Any]) -> History:
    history: History = last.get(OUTPUT) or {}
    try:
        return whole_history(_backend_name(pulumi.get_stack()), history)
    except (
        OperationError
    ):  # pulumi may not be on PATH. The engine has the state too, but without its times
        return completed_history(history, list(recorded_resources().values()), datetime.now(UTC))


def check_changes(spec: ClusterSpec, last: Mapping[str, Any]) -> None:
    """RunError if a change of this run has to wait for another stack. `last` has the outputs of the last run."""
    if spec.promotion is None:
        return
    other, reason = spec.promotion.source, spec.promotion.reason
    changes = _changes(spec, spec.promotion, last)
    is_unused = reason and reason not in (last.get(OVERRIDES) or {}).values()
    if changes and is_unused:
        lines = "".join(f"\n  {change}" for change in changes)
        pulumi.log.warn(
            f"promotion.override allows this change, so {gate.describe_source(other)} was not checked: {reason}{lines}"
        )
    elif reasons := _reasons(other, spec.promotion, changes):
        if changes:
            raise pulumi.RunError(gate.refusal_text(pulumi.get_stack(), other, reasons, reason))
        pulumi.log.warn(
            f"the next change of release or settings will be refused until this is repaired: {reasons[0]}"
        )
    elif is_unused:
        pulumi.log.warn(
            "promotion.override is set, but no change of this run has to wait. Remove it, or a later change can pass "
            f"without a check of {gate.describe_source(other)}"
        )


def _changes(spec: ClusterSpec, promotion: Promotion, last: Mapping[str, Any]) -> list[gate.Change]:
    """The changes of this run that have to wait. None in a new cluster, and none in a restored one.

    The own program of a user need not export `cluster_id`.
    """
    cluster, own = last.get("cluster_id"), _own_history(last)
    if not (cluster or own):
        return []
    if not own:
        pulumi.log.warn(
            f"promotion is not checked in this run, because an earlier version of this program changed "
            f"{pulumi.get_stack()} last. This run records what the cluster runs, and the next change is checked"
        )
        return []
    changes = gate.gated_changes(own, comparable_values(spec), promotion.exceptions)
    if changes and cluster and _accepts_restored_cluster(spec, cluster):
        pulumi.log.warn(
            f"promotion is not checked in this run, because restored_cluster is {spec.restored_cluster}, and the last "
            f"run had the cluster {cluster}. If you did not restore a snapshot since then, remove restored_cluster"
        )
        return []
    return changes


def _accepts_restored_cluster(spec: ClusterSpec, last_cluster: str) -> bool:
    """Whether this is the one run that accepts the cluster in `restored_cluster`.

    The key may stay in the configuration, and after a later `restore` it names a cluster that is gone.
    """
    if spec.restored_cluster in {None, last_cluster, _last_restored_cluster(spec)}:
        return False
    if not spec.probe:
        return True
    from etcd_cluster.components.cluster.probe import cluster_ids  # noqa: PLC0415  slow to import

    on_hosts = run_in_thread(cluster_ids(_backend_name(pulumi.get_stack())))
    return (
        not on_hosts or spec.restored_cluster in on_hosts
    )  # the cluster may have been restored onto new hosts


def _last_restored_cluster(spec: ClusterSpec) -> str | None:
    """The value that `restored_cluster` had in the last rollout that succeeded."""
    for urn, resource in recorded_resources().items():
        if urn.endswith(f"{COMMAND}{spec.name}-rollout"):
            value: str | None = json.loads(resource["outputs"]["stdin"]).get("restored_cluster")
            return value
    return None


def _reasons(other: str, promotion: Promotion, changes: list[gate.Change]) -> list[str]:
    """Why the changes have to wait. Without changes, why the next one would have to."""
    if stacks := promotion_circle(own_name(), other):
        order = " waits for ".join(stacks)
        problem = f"promotion.from makes a circle, in which no stack can change first: {order}"
        return [f"{problem}; remove promotion from one of these stacks"]
    try:
        history = history_from_outputs(other, _outputs(other))
        if any(change.key in {PROFILE, *PROFILE_KEYS} for change in changes):
            history = whole_history(_backend_name(other), history)
    except OperationError as error:
        return [str(error)]
    return gate.reasons_to_wait(changes, promotion, history, datetime.now(UTC)) or (
        _unhealthy(other) if changes and not is_outputs_file(other) else []
    )


def _backend_name(stack: str) -> str:
    return stack if is_outputs_file(stack) else backend_name(stack, own_name())


def _outputs(other: str) -> Mapping[str, Any]:
    if is_outputs_file(other):
        return read_outputs_file(other)
    try:
        return last_outputs(other)
    except UnreadableStackError as error:
        missing = (
            f"the stack {error.stack} does not exist; correct promotion.from, or create the stack"
        )
        raise OperationError(missing if error.is_missing else str(error)) from None


def _unhealthy(other: str) -> list[str]:
    """The members of the other stack that are not healthy now; none if its hosts cannot be reached from here."""
    from etcd_cluster.components.cluster.probe import issues_of_stack  # noqa: PLC0415  slow to import

    found, unread = run_in_thread(issues_of_stack(_backend_name(other)))
    if unread:
        pulumi.log.info(f"the members of {other} were not checked: {unread}")
    return found
