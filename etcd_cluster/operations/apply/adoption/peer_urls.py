"""Gives the members of a cluster to adopt the peer URLs by which this program finds them."""

from etcd_cluster.operations.apply.adoption.checks import ask_former, compare_data
from etcd_cluster.operations.observe.wait import wait_healthy
from etcd_cluster.operations.plan.adoption.steps import UpdatePeerUrls
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.adoption.stages import former_etcds
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation


async def update_peer_urls(
    step: UpdatePeerUrls, seen: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Does the step. An OperationError has the reason if that fails."""
    await compare_data(seen, desired, hosts)  # its refusal must come before the first change
    formers = former_etcds(seen)
    # The leader drops a change of members while it has not applied the one before.
    through = max(formers, key=lambda name: seen[name].is_leader)
    for name in step.members:
        member_id = seen.statuses[name].member_id
        arguments = f"member update {member_id} --peer-urls={desired.member(name).peer_url}"
        await ask_former(through, formers[through], arguments, desired, hosts)
    await wait_healthy(desired, hosts, "step")
