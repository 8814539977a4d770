"""Restores the selected etcd keys while the cluster runs."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from etcd_cluster.advice.actions import Again, Command
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.apply.history import note_change, note_source
from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.text_layout import count_text, wrap_text
from etcd_cluster.common.units import size_text
from etcd_cluster.keys import refusals
from etcd_cluster.keys.differences import Difference, KeyComparison, objects_of
from etcd_cluster.keys.notes import LEFT_OUT, object_notes
from etcd_cluster.keys.order import plan_transactions, writes_of
from etcd_cluster.keys.outcome import KeyOutcome
from etcd_cluster.keys.races import find_races
from etcd_cluster.local.progress import print_progress, shown_step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.key_store import NoRevisionError
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.keys import SAMPLE_LINES, key_lines
from etcd_cluster.workflows.keys.checks import check_writes, find_orphaned_objects
from etcd_cluster.workflows.keys.comparison import compare_keys, summary_table
from etcd_cluster.workflows.keys.controllers import ControllerWatch
from etcd_cluster.workflows.keys.selection import KeySelection
from etcd_cluster.workflows.keys.source import Confirm, OpenSource, observe_serving, open_source
from etcd_cluster.workflows.keys.transfer import find_losses, write_keys
from etcd_cluster.workflows.keys.undo_file import UndoFile
from etcd_cluster.workflows.keys.writer import KeyWriter
from etcd_cluster.workflows.restore.request import LATEST

REACTION = 5  # seconds for controllers and operators to react before the final comparison


@dataclass(frozen=True, kw_only=True)
class KeyRestoreRequest(KeySelection):
    """The etcd keys to restore."""

    overwrite: bool  # also those that have another value now


class RestoredKeys(NamedTuple):
    """The result of restoring etcd keys."""

    outcome: KeyOutcome
    comparison: KeyComparison  # from before the first write
    undo: UndoFile
    source: OpenSource


async def put_back_keys(
    request: KeyRestoreRequest, desired: Desired, hosts: Hosts, confirm: Confirm
) -> RestoredKeys:
    """Compare the selected etcd keys with the cluster, ask, and write the missing ones."""
    async with open_source(request, desired, hosts) as source:
        comparison = await compare_keys(request, source, desired)
        if refusal := refusals.refuse_replaced_claims(comparison.differences):
            raise refusal.error()
        folder = Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).recovery
        undo = UndoFile(folder, source.observation.cluster_ids[0])
        outcome = await _put_back(request, source, comparison, undo, desired, confirm)
    return RestoredKeys(outcome, comparison, undo, source)


async def _put_back(
    request: KeyRestoreRequest,
    source: OpenSource,
    comparison: KeyComparison,
    undo: UndoFile,
    desired: Desired,
    confirm: Confirm,
) -> KeyOutcome:
    """Restore the missing etcd keys (with --overwrite, also changed ones) after confirmation."""
    hosts = source.live.hosts
    transactions = plan_transactions(comparison.to_write(overwrites=request.overwrite))
    writes = writes_of(transactions)
    if not writes:
        return KeyOutcome()
    await check_writes(writes, source, source.observation, desired)
    doomed = await find_orphaned_objects(writes, source.live)
    controllers = ControllerWatch(source.live, find_races(transactions))
    await controllers.require_stopped()
    notes = [*object_notes(writes, doomed), *controllers.warnings]
    proposal = list(_proposal_lines(request, source, comparison, writes, desired))
    proposal += map(wrap_text, notes)
    if await confirm("\n".join(proposal), source.live.session):
        await check_writes(writes, source, await observe_serving(desired, hosts), desired)
        await controllers.require_still_stopped()

    keys = count_text(len(writes), "key")
    text = f"writing {keys}. To undo this, run:\n  {undo_line(undo, desired)}"
    writer = KeyWriter(live=source.live, undo=undo)
    note_source(source.description)
    await note_change([f"write {keys}"], source.observation, desired)
    try:
        with shown_step(text, f"write {keys}"):
            await write_keys(transactions, source.keys, writer, overwrites=request.overwrite)
        if objects_of(writes):
            print_progress(f"comparing again in {REACTION} s")
            await hosts.sleep(REACTION)
        losses = await find_losses(transactions, source.keys, writer)
    except NoRevisionError:
        if not writer.written:
            raise  # it becomes a refusal
        raise _compacted_error(source, writer, undo, desired) from None
    for key in doomed:
        losses[key] = "doomed"
    return KeyOutcome(
        written=len(writer.written), losses=losses, are_controllers_stopped=bool(controllers.leases)
    )


def _compacted_error(
    source: OpenSource, writer: KeyWriter, undo: UndoFile, desired: Desired
) -> OperationError:
    take_back = Command(arguments=("restore-keys", "--undo", str(undo.path)), stack=desired.stack)
    return OperationError(
        f"{desired.cluster} has compacted {source.description} after "
        f"{count_text(len(writer.written), 'key')} had been written. "
        "Other keys can still be missing.",
        fix_option(Again(add=("--from", LATEST)), when="a backup has them"),
        fix_option(take_back, when="you want to undo these writes"),
    )


def _proposal_lines(
    request: KeyRestoreRequest,
    source: OpenSource,
    comparison: KeyComparison,
    writes: Sequence[Difference],
    desired: Desired,
) -> Iterator[str]:
    stack = desired.stack.rpartition("/")[2]
    title = f"Keys for {desired.cluster} in the stack {stack}, from {source.description}:"
    yield summary_table(title, comparison)
    yield ""
    yield from key_lines([one.key for one in writes], SAMPLE_LINES, "`keys --json` lists all")
    size = size_text(sum(difference.size for difference in writes))
    existing = "Existing keys are not changed."
    if request.overwrite:
        changed = count_text(comparison.totals["changed"], "changed value")
        existing = f"It first saves, and then overwrites {changed}."
    keys = count_text(len(writes), "key")
    notes = [f"This writes {keys}, {size}. {existing} No member restarts."]
    if source.is_of_other_cluster:
        notes.append("Warning: the backup is from another cluster.")
    if request.namespaces:
        notes.append(LEFT_OUT)
    yield ""
    yield from map(wrap_text, notes)


def undo_line(undo: UndoFile, desired: Desired) -> str:
    """Return the command that reverts the writes in `undo`."""
    return command_line("restore-keys", desired.stack, "--undo", str(undo.path))
