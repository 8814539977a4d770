"""Refuses steps that would isolate a member because links between members are broken. Pure.

If all of the leader's links work, every healthy member counts toward quorum and can return after a
stop. So members are interrupted only under such a leader, and leadership moves only to one.
"""

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import (
    AddLearner,
    ArchiveData,
    Interruption,
    MoveLeader,
    Plan,
    Refusal,
    RemoveMember,
    RenewCertificates,
    Restart,
    Roll,
    Start,
    Step,
    SwitchFileSet,
    UpdateFirewall,
    WaitHealthy,
)
from etcd_cluster.state.links import (
    describe_links,
    leader_name,
    link_cause,
    repair_links_action,
    unlinked_members,
)
from etcd_cluster.state.observed import Observation

CANNOT_JOIN = "{} is not removed or added, because it could not reach all members afterwards"
STEPS_WITH_LINKS = (AddLearner, Interruption, MoveLeader, WaitHealthy)


def needs_links(planned: Plan | Refusal) -> bool:
    """Return whether broken connections between members could affect this plan or refusal."""
    if isinstance(planned, Refusal):
        return bool(planned.issues)
    return any(isinstance(step, STEPS_WITH_LINKS) for step in planned)


def unless_links_block(planned: Plan | Refusal, observation: Observation) -> Plan | Refusal:
    """Return the plan, or a refusal if broken connections between members block a step.

    Steps are checked only up to the first one that repairs a member, since a repair may be urgent.
    Later steps are checked when the cluster is planned again after that repair.
    """
    if isinstance(planned, Refusal) or not observation.known_broken_links:
        return planned
    leader = leader_name(observation)
    joining = {step.members[0] for step in planned if isinstance(step, AddLearner)}
    for step in planned:
        if blocked := _refuse_useless_wait(step, observation):
            return blocked
        is_joining = isinstance(step, RemoveMember | ArchiveData | AddLearner)
        if (
            is_joining
            and (name := step.members[0]) in joining
            and unlinked_members(observation, name)
        ):
            return _refusal(CANNOT_JOIN.format(name), observation)
        # The restarts that follow a revocation must not delay it.
        is_later = isinstance(step, Restart) and not isinstance(planned[0], MoveLeader | Restart)
        if is_later or _is_repair(step, observation):
            break
        if isinstance(step, MoveLeader):
            leader = step.members[1]
        elif isinstance(step, Interruption):
            name = step.members[0]
            returns = name in joining or not isinstance(step, RemoveMember)
            if blocked := refuse_interruption(name, observation, leader, returns=returns):
                return blocked
            if not returns:
                observation = _without_links_of(name, observation)
    return planned


def refuse_translated_links(name: str, observation: Observation) -> Refusal | None:
    """Return a refusal to rebuild the member if source NAT breaks one of its links."""
    own = [link for link in observation.known_broken_links if name in {link.source, link.target}]
    is_translated = any(link.strangers for link in own)
    return _refusal(CANNOT_JOIN.format(name), observation) if is_translated else None


def _without_links_of(name: str, observation: Observation) -> Observation:
    links = tuple(
        link for link in observation.known_broken_links if name not in {link.source, link.target}
    )
    return copy_with(observation, broken_links=links)


def refuse_interruption(
    name: str, observation: Observation, leader: str = "", *, returns: bool = True
) -> Refusal | None:
    """Return a refusal if stopping `name` would leave a leader that cannot reach every member.

    `leader`, if given, is used instead of the observed leader. `returns=False` means that `name`
    leaves the cluster permanently, so broken connections to it do not matter.
    """
    leader = leader or leader_name(observation)
    ignored = set() if returns else {name}
    if leader and leader != name:
        if unlinked_members(observation, leader) <= ignored:
            return None
        return _refusal(
            f"{name} is not interrupted while the leader {leader} has a broken link", observation
        )
    others = [host.name for host in observation.hosts_with_quorum if host.name != name]
    if not others or any(unlinked_members(observation, other) <= ignored for other in others):
        return None
    return _refusal(
        f"{name} is not interrupted, because any other leader would cut a member off", observation
    )


def _is_repair(step: Step, observation: Observation) -> bool:
    """Return whether the step is a possibly urgent repair that stops no serving member."""
    if not isinstance(step, Interruption):
        return isinstance(step, UpdateFirewall | Start | SwitchFileSet | RenewCertificates)
    if isinstance(step, Roll) and not step.restarted:
        return True
    if isinstance(step, RemoveMember) and step.peer_url in observation.failed:
        return True
    host = observation.reached.get(step.members[0])
    return host is not None and not host.has_quorum


def _refuse_useless_wait(step: Step, observation: Observation) -> Refusal | None:
    if not isinstance(step, WaitHealthy | Roll):
        return None
    cut_off = [
        host.name
        for host in observation.hosts
        if host.name in step.members and link_cause(host, observation)
    ]
    return (
        _refusal(f"{comma_list(cut_off)} cannot become healthy", observation) if cut_off else None
    )


def _refusal(problem: str, observation: Observation) -> Refusal:
    links = observation.known_broken_links
    return refusal(
        f"{problem}: {describe_links(links)}.", fix_option(repair_links_action(links), AGAIN)
    )
