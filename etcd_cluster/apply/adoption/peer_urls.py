"""Changes the peer URLs of an adopted cluster to the ones that identify members here."""

from etcd_cluster.apply.adoption.checks import ask_former, compare_data
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.adoption.steps import UpdatePeerUrls
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.adoption.stages import former_etcds
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


async def update_peer_urls(
    step: UpdatePeerUrls, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Set the configured peer URLs in the member list, and wait until the cluster is healthy."""
    await compare_data(observation, desired, hosts)  # its refusal must come before the first change
    formers = former_etcds(observation)
    # The leader drops a membership change until it has applied the previous one.
    through = max(formers, key=lambda name: observation[name].is_leader)
    for name in step.members:
        member_id = observation.statuses[name].member_id
        arguments = f"member update {member_id} --peer-urls={desired.member(name).peer_url}"
        await ask_former(through, formers[through], arguments, desired, hosts)
    await wait_healthy(desired, hosts, "step")
