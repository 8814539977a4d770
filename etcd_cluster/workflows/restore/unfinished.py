"""Refuses options of `restore` that ask for something other than the unfinished restore."""

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.names import known_spelling
from etcd_cluster.plan.restore.snapshot import refuse_disabling
from etcd_cluster.plan.restore.unfinished import abort_obstacle, restore_command
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import RestoreRecord
from etcd_cluster.workflows.restore.request import RestoreRequest
from etcd_cluster.workflows.restore.sources import choose_source, member_source_names


async def refuse_other_request(
    request: RestoreRequest,
    begun: RestoreRecord,
    desired: Desired,
    observation: Observation,
    hosts: Hosts,
) -> None:
    """Raise RefusalError unless finishing the restore `begun` does all that `request` asks for.

    The command line that started the restore passes, and so does one that chooses no snapshot.
    """
    if request.disable_auth and (refusal := refuse_disabling(desired)):
        raise refusal.error()
    if request.disable_auth and begun.clients.keeps_users:
        reason = "It keeps authentication on, so --disable-auth cannot apply to it."
    elif request.chooses_snapshot:
        reason = await _why_other_snapshot(request.source, begun, desired, observation, hosts)
    else:
        return
    if not reason:
        return
    finish = restore_command(desired, "--finish")
    # A restore that has opened a client port cannot be aborted.
    end = finish if abort_obstacle(observation) else restore_command(desired, "--abort")
    raise RefusalError(
        f"a restore of {desired.cluster} from {begun.source} is not finished. {reason}",
        fix_option(end, AGAIN, when="you want the restore that you have asked for now"),
        fix_option(finish, when="you want only the unfinished one"),
    )


async def _why_other_snapshot(
    typed: str, begun: RestoreRecord, desired: Desired, observation: Observation, hosts: Hosts
) -> str:
    """Return why `typed` may not be the source of the restore `begun`, or "" if it is."""
    member = known_spelling(typed.strip(), desired.names)
    if member in desired.names:  # its data may have been replaced by now, so only names compare
        is_same = begun.source in member_source_names(member)
        return "" if is_same else f"That is not the data of {member}."
    try:
        source = await choose_source(typed, desired, observation, hosts, no_checksum=True)
    except OperationError as error:
        return f"It was not compared with {typed}: {error.problem}"
    source.close()
    return "" if source.sha256 == begun.origin.sha256 else f"That is not {source.description}."
