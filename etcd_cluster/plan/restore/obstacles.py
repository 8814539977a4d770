"""Refuses a restore after which a member cannot become healthy. Pure.

A restore stops all members, and readmits clients only when every member is healthy.
"""

from collections.abc import Mapping

from etcd_cluster.advice.actions import AGAIN, OnHost
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.restore.installation import upload_option
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import LastGood


def refuse_masked_units(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if etcd.service is masked on a host: it may still run, but cannot start."""
    names = tuple(name for name in desired.names if observation[name].unit.load == "masked")
    if not names:
        return None
    return refusal(
        f"etcd.service is masked on {comma_list(names)}, so the restore cannot start etcd there.",
        fix_option(OnHost(members=names, command="systemctl unmask etcd.service"), AGAIN),
    )


def refuse_expired_certificates(
    observation: Observation, restored: Desired, last_good: Mapping[str, LastGood]
) -> Refusal | None:
    """Return a refusal if a member would start with expired certificates after a restore.

    Restoring with the configured files instead of the last healthy ones does not help: both contain
    the same certificates until `pulumi up` renews them.
    """
    names = [
        name
        for name, previous in last_good.items()
        if previous.file_set.credentials == restored.target(name).file_set.credentials
        and previous.expires <= observation[name].clock
    ]
    if not names:
        return None
    return refusal(
        f"the certificates of {comma_list(names)} have expired, "
        "so no client can connect after the restore.",
        upload_option(),
    )
