"""Decides whether a restore starts, continues or is aborted.

Everything that can fail is tried first, while the members keep running (prepare.py). Then the user
must confirm, and only then does the restore start (finish.py). From that point on, running the
command again finishes the restore, and so does --finish. --abort aborts it.
"""

from dataclasses import replace

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.names import known_spelling
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.observe.roster import observe_roster
from etcd_cluster.observe.votes import observe_with_votes
from etcd_cluster.plan.members.departures import refuse_departed, with_departed_hosts
from etcd_cluster.plan.restore.participants import (
    participants,
    reinstalled_members,
    without_broken_hosts,
)
from etcd_cluster.plan.restore.snapshot import refuse_unreadable_rest
from etcd_cluster.plan.restore.unfinished import (
    begun_restore,
    members_still_restoring,
    refuse_without_restore,
)
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.restore.abort import abort_restore
from etcd_cluster.workflows.restore.clients import with_allowed_client_hosts
from etcd_cluster.workflows.restore.finish import PreparedRestore, finish_restore
from etcd_cluster.workflows.restore.lost_hosts import fence_lost_hosts
from etcd_cluster.workflows.restore.patroni import check_patroni
from etcd_cluster.workflows.restore.prepare import (
    choose_file_sets,
    prepare_restore,
)
from etcd_cluster.workflows.restore.request import RestoreRequest
from etcd_cluster.workflows.restore.result import RestoreOutcome
from etcd_cluster.workflows.restore.unfinished import refuse_other_request


async def prepare_or_continue(
    request: RestoreRequest, desired: Desired, hosts: Hosts
) -> PreparedRestore | RestoreOutcome:
    """Prepare a restore for confirmation, or run one that needs none to its end."""
    if desired.departed:
        observation = await observe_roster(desired, hosts)
        everyone = with_departed_hosts(observation)
        is_new = not request.abort and not begun_restore(everyone)
        if is_new and (left_out := refuse_departed(observation, desired, then=AGAIN)):
            raise left_out.error()
        desired = desired.with_members(members_still_restoring(everyone, desired.departed))
    complete = await with_client_hosts(await observe_with_votes(desired, hosts), desired, hosts)
    request = replace(request, lost=_lost_members(request.lost, complete, desired))
    observation = without_broken_hosts(complete, request.lost)
    if request.abort:
        return await abort_restore(request, desired, observation, hosts)
    if request.finish and not begun_restore(observation):
        raise refuse_without_restore(observation, desired, "finish").error()
    taking_part = participants(complete, desired, request.lost)
    if isinstance(taking_part, Refusal):
        raise taking_part.error()
    taking_part = await with_allowed_client_hosts(taking_part, hosts)
    reinstalled = reinstalled_members(observation)
    if begun := begun_restore(observation):
        await refuse_other_request(request, begun, taking_part, observation, hosts)
        print_progress(
            f"a restore of {desired.cluster} from {begun.source} is not finished. Continuing it"
        )
        restored = await choose_file_sets(request, taking_part, observation, begun.minor, hosts)
        if too_old := refuse_unreadable_rest(observation, restored, begun.minor):
            raise too_old.error()
        await check_patroni(request, begun.clients, observation, taking_part, hosts)
        lost = {*request.lost, *begun.origin.lost}
        await fence_lost_hosts(lost, begun.token, complete, desired, hosts)
        return await finish_restore(
            taking_part,
            restored,
            reinstalled,
            hosts,
            snapshot=begun.clients,
            source=begun.source,
        )
    still_lost = tuple(name for name in request.lost if name not in reinstalled)
    return await prepare_restore(replace(request, lost=still_lost), taking_part, observation, hosts)


def _lost_members(
    typed: tuple[str, ...], observation: Observation, desired: Desired
) -> tuple[str, ...]:
    """Return the names given to --lost, spelled as in the cluster, or raise InvalidInputError."""
    names = set(desired.names)
    for host in observation.hosts:
        names.update(host.peers)
    lost = tuple(known_spelling(name, names) for name in typed)
    if unknown := set(lost) - names:
        raise InvalidInputError(
            f"--lost: {desired.cluster} has no member {', '.join(sorted(unknown))}. "
            f"Its members are {', '.join(sorted(names))}",
            fix_option(ByHand(task="correct_option", text="correct --lost"), AGAIN),
        )
    return lost
