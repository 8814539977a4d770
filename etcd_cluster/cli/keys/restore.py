"""`restore-keys`: restores missing etcd keys from a backup, a file or a revision."""

import json
import os
from argparse import ArgumentParser
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from etcd_cluster.cli.keys.checks import check_writes, find_orphaned_objects
from etcd_cluster.cli.keys.comparison import compare_keys, summary_table
from etcd_cluster.cli.keys.controllers import ControllerWatch
from etcd_cluster.cli.keys.options import KeyOptions
from etcd_cluster.cli.keys.question import confirm
from etcd_cluster.cli.keys.source import OpenSource, observe_serving, open_source
from etcd_cluster.cli.keys.transfer import find_losses, write_keys
from etcd_cluster.cli.keys.undo import undo_keys
from etcd_cluster.cli.keys.undo_file import UndoFile
from etcd_cluster.cli.keys.writer import KeyWriter
from etcd_cluster.cli.restore.options import LATEST
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Consent,
    Scope,
    StackOption,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.text_layout import count_text, wrap_text
from etcd_cluster.common.units import size_text
from etcd_cluster.keys import refusals
from etcd_cluster.keys.differences import Difference, KeyComparison, objects_of
from etcd_cluster.keys.earlier import earlier_option
from etcd_cluster.keys.notes import LEFT_OUT, object_notes
from etcd_cluster.keys.order import plan_transactions, writes_of
from etcd_cluster.keys.outcome import KeyOutcome, outcome_lines
from etcd_cluster.keys.races import find_races
from etcd_cluster.local.progress import print_progress, shown_step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.keys import SAMPLE_LINES, key_lines, printable_key

REACTION = 5  # seconds for controllers and operators to react before the final comparison


@dataclass(frozen=True, kw_only=True)
class RestoreKeysOptions(KeyOptions):
    """The options of `restore-keys`."""

    overwrite: bool
    undo: str | None

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the options of `keys`, plus --overwrite, --yes and --undo."""
        super().add_arguments(parser)
        overwrite = (
            "also write the keys that have a different value now; these values are saved first"
        )
        parser.add_argument("--overwrite", action="store_true", help=overwrite)
        parser.add_argument("--yes", action="store_true", help="do not ask for confirmation")
        undo = "revert the writes recorded in this undo file, or only those under a PREFIX"
        parser.add_argument("--undo", metavar="FILE", help=undo)

    @property
    def conflict(self) -> str:
        """The error message if the options are invalid or conflict, otherwise empty."""
        if self.undo is not None:
            is_other = self.namespaces or self.etcd_prefix or self.without or self.overwrite
            if is_other or "" in self.prefixes:
                return "--undo reverts all keys of its file, or those of a PREFIX: name no others"
            has_source = self.source != LATEST or self.no_checksum
            return "--undo reads only its file: omit --from and --no-checksum" if has_source else ""
        if self.is_whole:
            return "name the keys with a PREFIX or with --namespace. The command `keys` lists them"
        if any(not prefix.strip() for prefix in self.prefixes):
            return "a PREFIX is empty. For all keys, use the command `restore`"
        return super().conflict


async def restore_keys(options: RestoreKeysOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Restore the selected etcd keys, or revert a restore with --undo, and return a summary."""
    if options.undo is not None:
        prefixes = tuple(map(os.fsencode, options.prefixes))
        undone, kept = await undo_keys(
            Path(options.undo), prefixes, desired, hosts, yes=options.yes
        )
        if options.json:
            return Answer(json.dumps({"undone": undone, "kept": kept}, indent=2))
        return Answer(
            f"{count_text(undone, 'key is', 'keys are')} as before. "
            f"{count_text(kept, 'was', 'were')} changed or deleted since, and not undone."
        )
    async with open_source(options, desired, hosts) as source:
        comparison = await compare_keys(options, source, desired)
        if refusal := refusals.refuse_replaced_claims(comparison.differences):
            raise refusal.error()
        folder = Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).recovery
        undo = UndoFile(folder, source.observation.cluster_ids[0])
        outcome = await _put_back(options, source, comparison, undo, desired)
    code = 1 if outcome.losses else 0
    if options.json:
        return Answer(_outcome_json(outcome, comparison, undo), code)
    lines = list(outcome_lines(outcome, comparison, overwrites=options.overwrite))
    if outcome.written:
        lines.append(f"To undo this, run:\n  {_undo_line(undo, desired)}")
    elif not outcome.losses:
        lines.append(str(earlier_option(source.earlier, options.choice, desired.stack)).rstrip())
    return Answer(wrap_text("\n".join(lines)), code)


async def _put_back(
    options: RestoreKeysOptions,
    source: OpenSource,
    comparison: KeyComparison,
    undo: UndoFile,
    desired: Desired,
) -> KeyOutcome:
    """Restore the missing etcd keys (with --overwrite, also changed ones) after confirmation."""
    hosts = source.live.hosts
    transactions = plan_transactions(comparison.to_write(overwrites=options.overwrite))
    writes = writes_of(transactions)
    if not writes:
        return KeyOutcome()
    await check_writes(writes, source, source.observation, desired)
    doomed = await find_orphaned_objects(writes, source.live)
    controllers = ControllerWatch(source.live, find_races(transactions))
    await controllers.require_stopped()
    notes = [*object_notes(writes, doomed), *controllers.warnings]
    proposal = list(_proposal_lines(options, source, comparison, writes, desired))
    proposal += map(wrap_text, notes)
    await confirm("\n".join(proposal), desired, source.live.session, yes=options.yes)
    if not options.yes:  # the cluster may have changed during the prompt
        await check_writes(writes, source, await observe_serving(desired, hosts), desired)
        await controllers.require_still_stopped()

    keys = count_text(len(writes), "key")
    text = f"writing {keys}. To undo this, run:\n  {_undo_line(undo, desired)}"
    writer = KeyWriter(live=source.live, undo=undo)
    with shown_step(text, "write keys"):
        await write_keys(transactions, source.keys, writer, overwrites=options.overwrite)
    if objects_of(writes):
        print_progress(f"comparing again in {REACTION} s")
        await hosts.sleep(REACTION)
    losses = await find_losses(transactions, source.keys, writer)
    for key in doomed:
        losses[key] = "doomed"
    return KeyOutcome(
        written=len(writer.written), losses=losses, are_controllers_stopped=bool(controllers.leases)
    )


def _proposal_lines(
    options: RestoreKeysOptions,
    source: OpenSource,
    comparison: KeyComparison,
    writes: Sequence[Difference],
    desired: Desired,
) -> Iterator[str]:
    stack = desired.stack.rpartition("/")[2]
    title = f"Keys for {desired.cluster} in the stack {stack}, from {source.words}:"
    yield summary_table(title, comparison)
    yield ""
    yield from key_lines([one.key for one in writes], SAMPLE_LINES, "`keys --json` lists all")
    size = size_text(sum(difference.size for difference in writes))
    existing = "Existing keys are not changed."
    if options.overwrite:
        changed = count_text(comparison.totals["changed"], "changed value")
        existing = f"It first saves, and then overwrites {changed}."
    keys = count_text(len(writes), "key")
    notes = [f"This writes {keys}, {size}. {existing} No member restarts."]
    if source.is_of_other_cluster:
        notes.append("Warning: the backup is from another cluster.")
    if options.namespaces:
        notes.append(LEFT_OUT)
    yield ""
    yield from map(wrap_text, notes)


def _undo_line(undo: UndoFile, desired: Desired) -> str:
    return command_line("restore-keys", desired.stack, "--undo", str(undo.path))


def _outcome_json(outcome: KeyOutcome, comparison: KeyComparison, undo: UndoFile) -> str:
    totals = comparison.totals
    losses = sorted(outcome.losses.items())
    values = {
        "written": outcome.written,
        "kept": totals["missing"] + totals["changed"] - outcome.written,
        "same": totals["same"],
        "leased": totals["leased"],
        "undo": str(undo.path) if outcome.written else None,
        "not_back": [{"key": printable_key(key), "reason": loss} for key, loss in losses],
    }
    return json.dumps(values, indent=2)


COMMAND = Subcommand(
    name="restore-keys",
    group=CommandGroup.BACKUPS,
    summary="restore deleted keys from a backup while the cluster runs; asks first",
    example="--from latest --namespace shop --stack production",
    changes=Scope.CLUSTER,
    consent=Consent.QUESTION,
    options=RestoreKeysOptions,
    action=OnHosts(restore_keys),
    stack_option=StackOption(allows_stdin=False),
)
