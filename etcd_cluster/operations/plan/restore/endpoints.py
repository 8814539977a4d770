"""The reminder that API servers lack the members that have joined since `restore --lost`. Pure."""

from collections.abc import Iterable

from etcd_cluster.operations.plan.refusals import comma_list
from etcd_cluster.operations.plan.steps import RecordNewMember, Step
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation


def endpoint_reminders(done: Iterable[Step], seen: Observation, desired: Desired) -> list[str]:
    """The reminder, if these steps have added the last missing member in the place of a lost one."""
    origins = [
        host.identity.origin for host in seen.hosts if host.identity and host.identity.origin
    ]
    lost = {name for origin in origins for name in origin.lost}
    joined = {name for step in done if isinstance(step, RecordNewMember) for name in step.members}
    voters = {entry.name for entry in seen.entries or () if not entry.learner}
    is_complete = all(target.name in voters for target in desired.members)
    replaces_lost = joined & lost or (joined and lost - voters)
    if not (is_complete and replaces_lost):
        return []
    urls = ",".join(member.client_url for member in desired.voters)
    reminder = (
        f"{desired.cluster} has grown again after the restore without {comma_list(lost)}. API servers use only the "
        f"members that they know. Make sure that every API server has this option:\n  --etcd-servers={urls}"
    )
    return [reminder]
