"""Reminds the user to give clients the members that joined after `restore --lost`. Pure."""

from collections.abc import Iterable

from etcd_cluster.plan.questions import voting_entries
from etcd_cluster.plan.refusals import comma_list
from etcd_cluster.plan.steps import RecordNewMember, Step
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


def endpoint_reminders(
    done: Iterable[Step], observation: Observation, desired: Desired
) -> list[str]:
    """Return a reminder for non-kubeadm clients if `done` replaced the last lost member."""
    if any(client.kind == "kubeadm" for client in desired.declared):
        return []  # the plan gives them the endpoints
    joined = {name for step in done if isinstance(step, RecordNewMember) for name in step.members}
    voters = {entry.name for entry in voting_entries(observation.member_list)}
    if not joined or not voters.issuperset(desired.names):
        return []
    lost = {name for origin in observation.origins for name in origin.lost}
    has_returned = bool(joined & lost)
    has_other_name = bool(lost - voters)
    if not has_returned and not has_other_name:
        return []
    urls = ",".join(member.endpoint for member in desired.voters)
    reminder = (
        f"{desired.cluster} has grown again after the restore without {comma_list(lost)}. "
        f"Clients use only the members that they know. "
        f"Make sure that every client without `hosts` has these endpoints:\n  {urls}"
    )
    return [reminder]
