"""Refuses a new metrics port that is already in use on a host. Pure."""

from etcd_cluster.advice.actions import UP, ByHand
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


def refuse_taken_port(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if another process uses the new metrics port on any host.

    etcd would fail to start on that host, or the firewall would block the other process.
    """
    holders = [
        f"{inspection.metrics_holder} on {name}"
        for name, inspection in observation.inspections.items()
        if inspection.metrics_holder
    ]
    if not holders:
        return None
    return refusal(
        f"ports.metrics is {desired.metrics_port}, but this port is used by {comma_list(holders)}.",
        fix_option(
            ByHand(task="choose_metrics_port", text="write a free port into ports.metrics"), UP
        ),
    )
