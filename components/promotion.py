"""Lets changes wait until another stack has run them, and records what this stack runs, for stacks that follow it."""

import asyncio
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from typing import Any

import pulumi

from etcd_cluster.components.cluster.cluster import Cluster
from etcd_cluster.components.stack_state import UnreadableStackError, last_outputs, own_name
from etcd_cluster.config.promotion import Promotion, is_file
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.stack_names import backend_name
from etcd_cluster.operations.environments import gate
from etcd_cluster.operations.environments.history import OUTPUT, History, of_stack, recorded, timestamp
from etcd_cluster.operations.environments.values import values
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack.outputs import from_file
from etcd_cluster.operations.stack.project import circle

OVERRIDES = "promotion_overrides"  # the output with each reason that was written with a change, by time


def record(spec: ClusterSpec, last: Mapping[str, Any], cluster: Cluster) -> None:
    """Exports since when the cluster runs each value. `last` has the outputs of the last run."""
    former: History = last.get(OUTPUT) or {}
    used: Mapping[str, str] = last.get(OVERRIDES) or {}
    reason = spec.promotion.override if spec.promotion else None

    def after(rollout: list[Any]) -> tuple[History, Mapping[str, str]]:
        now, (_, waiting, applied) = datetime.now(UTC), rollout
        history = recorded(former, values(spec), now) if applied and not waiting else former
        is_new = reason and reason not in used.values() and history != former
        return history, {**used, timestamp(now): str(reason)} if is_new else used

    healthy = pulumi.Output.all(cluster.cluster_id, cluster.waiting, cluster.applied).apply(after)
    pulumi.export(OUTPUT, healthy[0])
    if used or reason:
        pulumi.export(OVERRIDES, healthy[1])


def check(spec: ClusterSpec, last: Mapping[str, Any]) -> None:
    """RunError if a change of this run has to wait for another stack. `last` has the outputs of the last run."""
    if spec.promotion is None:
        return
    stack, other, reason = pulumi.get_stack(), spec.promotion.source, spec.promotion.override
    changes, used = _changes(spec, spec.promotion, last), (last.get(OVERRIDES) or {}).values()
    if changes and reason and reason not in used:
        lines = "".join(f"\n  {change}" for change in changes)
        pulumi.log.warn(
            f"promotion.override allows this change, so {gate.named(other)} was not checked: {reason}{lines}"
        )
    elif reasons := _reasons(other, spec.promotion, changes):
        if changes:
            raise pulumi.RunError(gate.refusal(stack, other, reasons, reason or ""))
        pulumi.log.warn(f"the next change of release or settings will be refused until this is repaired: {reasons[0]}")


def _changes(spec: ClusterSpec, promotion: Promotion, last: Mapping[str, Any]) -> list[gate.Change]:
    """The changes of this run that have to wait. None in a new cluster, and none in a restored one.

    The own program of a user need not export `cluster_id`.
    """
    cluster, own = last.get("cluster_id"), last.get(OUTPUT)
    if not (cluster or own):
        return []
    if cluster and spec.restored_cluster not in {None, cluster}:
        pulumi.log.warn(
            f"promotion is not checked in this run, because restored_cluster is {spec.restored_cluster}, and the last "
            f"run had the cluster {cluster}. If you did not restore a snapshot since then, remove restored_cluster"
        )
        return []
    if not own:
        pulumi.log.warn(
            f"promotion is not checked in this run, because an earlier version of this program changed "
            f"{pulumi.get_stack()} last. This run records what the cluster runs, and the next change is checked"
        )
        return []
    return gate.changes(own, values(spec), promotion.exceptions)


def _reasons(other: str, promotion: Promotion, changes: list[gate.Change]) -> list[str]:
    """Why the changes have to wait. Without changes, why the next one would have to."""
    if stacks := circle(own_name(), other):
        order = " waits for ".join(stacks)
        problem = f"promotion.from makes a circle, in which no stack can change first: {order}"
        return [f"{problem}; remove promotion from one of these stacks"]
    try:
        history = of_stack(other, _outputs(other))
    except OperationError as error:
        return [str(error)]
    return gate.waiting(changes, promotion, history, datetime.now(UTC)) or (
        _unhealthy(other) if changes and not is_file(other) else []
    )


def _outputs(other: str) -> Mapping[str, Any]:
    if is_file(other):
        return from_file(other)
    try:
        return last_outputs(other)
    except UnreadableStackError as error:
        missing = f"the stack {error.stack} does not exist; correct promotion.from, or create the stack"
        raise OperationError(missing if error.is_missing else str(error)) from None


def _unhealthy(other: str) -> list[str]:
    """The members of the other stack that are not healthy now; none if its hosts cannot be reached from here."""
    from etcd_cluster.components.cluster.probe import issues  # noqa: PLC0415  slow to import

    with ThreadPoolExecutor(1) as thread:  # this thread has an event loop, which cannot wait for another one
        found, unread = thread.submit(asyncio.run, issues(backend_name(other, own_name()))).result()
    if unread:
        pulumi.log.info(f"the members of {other} were not checked: {unread}")
    return found
