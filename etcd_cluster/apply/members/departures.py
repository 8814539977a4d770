"""Checks the hosts that a run gives up, and the hosts that replace them. Changes no host."""

import asyncio
import time
from collections.abc import Collection, Sequence

from etcd_cluster.advice.actions import UP, SetKey
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.namespace import key_path
from etcd_cluster.observe.votes import observe_with_votes
from etcd_cluster.plan.members.departures import refuse_departed
from etcd_cluster.plan.members.leave import has_left
from etcd_cluster.plan.planner import refuse_foreign, refuse_replaced
from etcd_cluster.plan.questions import with_only
from etcd_cluster.plan.refusals import mixed_up_hosts
from etcd_cluster.preflight.run import run_preflight
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.stack.deletions import release_host
from etcd_cluster.stack.silent_hosts import note_silent_hosts
from etcd_cluster.state.client_hosts.hosts import all_logins
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.member_fixes import set_back_action
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.state.mixups import mixed_up_host, owner_of_key
from etcd_cluster.state.observed import Observation


async def check_departures(
    roster: Desired,
    replaced: Collection[str],
    successors: Sequence[DesiredMember],
    notes: MemberNotes,
) -> frozenset[str]:
    """Return the members in `replaced` that must leave etcd first, as their old hosts have data.

    Raise RefusalError if removing or replacing a host is unsafe. `roster` lists the machines of the
    last `pulumi up`, and `successors` their replacements that may already exist. Release the old
    hosts that have no member: a bootstrap starts only after every member has its membership.
    """
    await _check_not_mixed_up(successors, roster)
    began = time.time()
    observation = await _observe_now(roster)
    leaving = frozenset(
        host.name for host in observation.hosts if host.name in replaced and host.has_member_files
    )
    # An unreachable host that this run replaces too must not fail the preflight of a new host.
    gone = observation.why_unreachable.keys() & replaced
    for successor in successors:
        if successor.name in observation.reached:
            await _check_successor(successor, with_only(roster, set(roster.names) - gone))
    if refusal := refuse_departed(observation, roster) or refuse_replaced(
        observation, roster, replaced, notes
    ):
        raise refusal.error()
    for name in replaced:
        # Pulumi runs no `leave` for a newcomer, and does not repeat one that has succeeded.
        is_unused = name in notes.newcomers and not roster.known_cluster
        if is_unused or has_left(observation, roster, name):
            release_host(roster, name)
    note_silent_hosts(roster, _silent_members(observation, replaced), began)
    return leaving


async def _check_not_mixed_up(successors: Sequence[DesiredMember], roster: Desired) -> None:
    """Refuse a new host that has the host key of another member, unless it is known to be empty."""
    recorded = (*roster.members, *roster.departed)
    owners = {one.name: owner_of_key(one.host.host_key, one, recorded) for one in successors}
    suspects = tuple(one for one in successors if owners[one.name])
    if not suspects:
        return
    observation = await _observe_now(copy_with(roster, members=suspects, departed=()))
    empty = [host.name for host in observation.hosts if not host.has_member_files]
    hosts = [mixed_up_host(one.name, owners[one.name]) for one in suspects if one.name not in empty]
    if refusal := mixed_up_hosts(hosts):
        raise refusal.error()


def _silent_members(observation: Observation, replaced: Collection[str]) -> list[str]:
    """Return the removed or replaced members whose old hosts do not respond to SSH at all."""
    given_up = [host for host in observation.unreachable if host.name in replaced]
    given_up += observation.departed.unreachable if observation.departed else ()
    return [host.name for host in given_up if not (host.has_answered or host.has_other_host_key)]


async def _check_successor(successor: DesiredMember, roster: Desired) -> None:
    name = successor.name
    previous = roster.target(name)
    alone = copy_with(roster, members=(successor,), departed=())
    observation = await _observe_now(alone)
    is_same_place = copy_with(successor.host, host_key=previous.host.host_key) == previous.host
    if is_same_place and observation.has_other_host_key(name):
        raise RefusalError(
            f"{key_path(('members', name, 'host_key'))} is not a key of this host, "
            "which still answers with the key of the last run.",
            fix_option(
                SetKey(key=("members", name, "host_key"), value=previous.host.host_key),
                UP,
            ),
        )
    if foreign := refuse_foreign(observation, alone):
        raise foreign.error()
    others = [member for member in roster.members if member.name != name]
    try:
        await asyncio.to_thread(run_preflight, alone.with_members(others), name)
    except RefusalError as error:
        stay = fix_option(set_back_action(previous), UP, when=f"{name} should stay on its host")
        problem = f"the new host of {name} is not ready: {error.problem}"
        raise RefusalError(problem, *error.fix[:1], stay) from None


async def _observe_now(desired: Desired) -> Observation:
    async with Connections(all_logins(desired), desired.limits, patience=0) as hosts:
        return await observe_with_votes(desired, hosts)
