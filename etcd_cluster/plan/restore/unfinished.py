"""Tracks the progress of an unfinished restore, and refuses other changes until it ends. Pure."""

from collections.abc import Iterable

from etcd_cluster.advice.actions import Command, SwitchOff
from etcd_cluster.advice.fixes import Action, Fix, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.lost_quorum import read_only_options
from etcd_cluster.plan.questions import names_of, quorum_of, restoring_members
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.restores import RestoreRecord, Undo
from etcd_cluster.state.unreachable import bring_back_option


def refuse_during_restore(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a restore or its abort is unfinished."""
    if aborting := refuse_during_abort(observation, desired):
        return aborting
    begun = restoring_members(observation)
    if not begun:
        return None
    return refusal(
        f"the restore of {desired.cluster} is not finished on {comma_list(begun)}, "
        "so nothing else is changed.",
        *options_to_end_restore(observation, desired),
    )


def refuse_without_restore(observation: Observation, desired: Desired, verb: str) -> Refusal:
    """Return the refusal to abort or to finish a restore, as `verb` says, if none is unfinished."""
    problem = f"{desired.cluster} has no unfinished restore, so there is nothing to {verb}."
    status = fix_option(Command(arguments=("status",), stack=desired.stack))
    if not observation.unreachable:
        return refusal(problem, status)
    return refusal(
        f"{problem} These hosts are unreachable: {observation.unreachable_text}.",
        copy_with(bring_back_option(observation, desired), when="the restore has begun there"),
        status,
    )


def refuse_during_abort(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if `restore --abort` has started and is unfinished."""
    if not _is_aborting(observation):
        return None
    return refusal(
        f"the restore of {desired.cluster} is being aborted, and this is not finished on "
        f"{comma_list(restoring_members(observation))}, so nothing else is changed.",
        fix_option(*_after_mounts(observation, desired, "--abort")),
        *_without_broken(observation, desired, "--abort"),
    )


def options_to_end_restore(observation: Observation, desired: Desired) -> Fix:
    """Return the fix options that finish or, if possible, abort an unfinished restore."""
    finish = _after_mounts(observation, desired, "--finish")
    without_broken = _without_broken(observation, desired, "--finish")
    if abort_obstacle(observation):
        return (fix_option(*finish, note="This finishes it."), *without_broken)
    when = "you want to abort it and get the previous data back"
    abort = fix_option(*_after_mounts(observation, desired, "--abort"), when=when)
    finishing = fix_option(*finish, when="you want to finish it")
    if any(host.has_quorum and not host.has_begun_restore for host in observation.hosts):
        note = "The previous cluster still accepts writes, and this loses all since the snapshot."
        return abort, copy_with(finishing, note=note, loses_data=True), *without_broken
    return finishing, *without_broken, abort


def _after_mounts(observation: Observation, desired: Desired, *options: str) -> list[Action]:
    """Return the actions that make read-only disks writable, and then run `restore`."""
    mounts = [option.actions[0] for option in read_only_options(observation)]
    return [*mounts, restore_command(desired, *options)]


def _without_broken(observation: Observation, desired: Desired, *options: str) -> Fix:
    """Return the option to run `restore` without the hosts whose disks are read-only, if any."""
    if not (broken := names_of(host for host in observation.hosts if host.read_only)):
        return ()
    switch_off = SwitchOff(members=broken)  # while they answer, they show this restore
    restore = restore_command(desired, *options, "--lost", ",".join(broken))
    return (fix_option(switch_off, restore, when="the disk cannot be repaired"),)


def restore_command(desired: Desired, *options: str) -> Command:
    """Return the `restore` command for this stack, with these options."""
    return Command(arguments=("restore", *options), stack=desired.stack)


def abort_obstacle(observation: Observation) -> str:
    """Return why the unfinished restore cannot be aborted; "" if it can, or if there is none."""
    begun = begun_restore(observation)
    if begun is None:
        return ""
    if is_committed(observation):
        return (
            "it has started to open the client ports, "
            "so clients may have written to the restored data"
        )
    if not all(undo_state(observation[name]) for name in restoring_members(observation)):
        return (
            "an earlier version of this program started it, "
            "and did not keep the previous identities of the members"
        )
    lost = names_of(
        host for host in observation.hosts if host.restore and host.restore.former_data_lost
    )
    # If the restore cannot be finished either, only the other hosts' previous data is left.
    if lost and not _is_aborting(observation) and has_restored_majority(observation, begun):
        return f"the previous data of {comma_list(lost)} does not exist any more"
    return ""


def begun_restore(observation: Observation) -> RestoreRecord | None:
    """Return the details that a host saved about an unfinished restore, or None if none has."""
    return next((host.restore for host in observation.hosts if host.has_begun_restore), None)


def members_still_restoring(
    observation: Observation, removed: Iterable[DesiredMember]
) -> tuple[DesiredMember, ...]:
    """Return the `removed` members that take part in an unfinished restore.

    They cannot leave until it ends.
    """
    begun = begun_restore(observation)
    if begun is None:
        return ()
    return tuple(target for target in removed if target.name in original_members(begun))


def original_members(begun: RestoreRecord) -> set[str]:
    """Return the names of the members with which the restore started."""
    return {member.partition("=")[0] for member in begun.members.split(",")}


def restore_participants(observation: Observation, token: str) -> set[str]:
    """Return the members whose hosts have prepared or completed the restore with this token."""
    return {host.name for host in observation.hosts if _has_part(host, token)}


def has_restored_majority(observation: Observation, begun: RestoreRecord) -> bool:
    """Return whether a majority of the original members still takes part in the restore."""
    original = original_members(begun)
    return len(original & restore_participants(observation, begun.token)) >= quorum_of(
        len(original)
    )


def is_finished_somewhere(observation: Observation, token: str) -> bool:
    """Return whether the restore has finished on some host, so that its client port is open."""
    return any(host.restore is None and _has_part(host, token) for host in observation.hosts)


def is_committed(observation: Observation) -> bool:
    """Return whether a restore has started to open client ports, so that it cannot be aborted."""
    begun = begun_restore(observation)
    is_finished = begun is not None and is_finished_somewhere(observation, begun.token)
    return is_finished or "impossible" in map(undo_state, observation.hosts)


def undo_state(host: ObservedHost) -> Undo:
    """Return whether the restore on this host can be aborted, or how far its abort has got.

    The result is "" if the host has no unfinished restore.
    """
    return host.restore.undo if host.restore else ""


def _is_aborting(observation: Observation) -> bool:
    return any(undo_state(host) in {"begun", "returned"} for host in observation.hosts)


def _has_part(host: ObservedHost, token: str) -> bool:
    has_record = host.restore is not None and host.restore.token == token
    has_identity = host.identity is not None and host.identity.token == token
    return has_record or has_identity
