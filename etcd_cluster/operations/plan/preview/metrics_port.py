"""Refuses a new port for metrics that a host does not have free. Pure."""

from etcd_cluster.operations.plan.refusals import comma_list, refusal
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import UP, ByHand, way
from etcd_cluster.operations.state.observed import Observation


def refuse_taken_port(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if a member would not start. Without a preview, that member is rolled back."""
    holders = [
        f"{inspection.metrics_holder} on {name}"
        for name, inspection in seen.inspections.items()
        if inspection.metrics_holder
    ]
    if not holders:
        return None
    return refusal(
        f"ports.metrics is {desired.metrics_port}, but this port is used by {comma_list(holders)}.",
        way(ByHand(task="choose_metrics_port", words="write a free port into ports.metrics"), UP),
    )
