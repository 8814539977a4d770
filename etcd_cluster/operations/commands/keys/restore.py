"""`restore-keys`: puts missing keys back from a backup, a file or a revision."""

import json
from argparse import ArgumentParser
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from etcd_cluster.operations.commands.keys.comparison import compare_keys, summary_table
from etcd_cluster.operations.commands.keys.options import KeyOptions
from etcd_cluster.operations.commands.keys.question import confirm
from etcd_cluster.operations.commands.keys.source import OpenSource, observe_serving, open_source
from etcd_cluster.operations.commands.keys.undo import undo_keys
from etcd_cluster.operations.commands.keys.undo_file import UndoFile
from etcd_cluster.operations.commands.keys.writer import KeyWriter
from etcd_cluster.operations.commands.restore.consent import is_unattended, no_terminal_refusal
from etcd_cluster.operations.commands.shared.declaration import (
    Answer,
    CommandGroup,
    StackOption,
    Subcommand,
)
from etcd_cluster.operations.commands.shared.on_hosts import OnHosts
from etcd_cluster.operations.commands.shared.transfer import QUIET
from etcd_cluster.operations.commands.shared.wrapping import wrap_text
from etcd_cluster.operations.invocation import command_line
from etcd_cluster.operations.plan.keys import kubernetes, refusals
from etcd_cluster.operations.plan.keys.differences import (
    Difference,
    KeyComparison,
    batches,
    key_state,
)
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.key_store import KeyStore
from etcd_cluster.operations.stack.folders import Folders
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.keys import KeyRange, KeyValue, KeyWrite, printable_key
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.units import size_text

SHOWN_KEYS = 20  # before the question
WIDTH = 100


@dataclass(frozen=True, kw_only=True)
class RestoreKeysOptions(KeyOptions):
    """The options of `restore-keys`."""

    overwrite: bool
    yes: bool
    undo: str | None

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Also declares --overwrite, --yes and --undo."""
        super().add_arguments(parser)
        overwrite = "also write the keys that have another value now; these values are saved first"
        parser.add_argument("--overwrite", action="store_true", help=overwrite)
        parser.add_argument("--yes", action="store_true", help="do not ask")
        undo = "take back what the run that has printed this file has written"
        parser.add_argument("--undo", metavar="FILE", help=undo)

    @property
    def conflict(self) -> str:
        """Why these options do not go together; empty if they do."""
        if self.undo is not None:
            has_choice = not self.is_whole or self.without or self.overwrite
            return "--undo takes back all keys of its file: name no others" if has_choice else ""
        if self.is_whole:
            return "name the keys with a PREFIX or with --namespace. The command `keys` lists them"
        if any(not prefix.strip() for prefix in self.prefixes):
            return "a PREFIX is empty. For all keys, use the command `restore`"
        return super().conflict


async def restore_keys(options: RestoreKeysOptions, desired: Desired, hosts: Hosts) -> Answer:
    """How many keys were written, and how to undo that."""
    if not options.yes and is_unattended():
        raise no_terminal_refusal()
    if options.undo is not None:
        undone, kept = await undo_keys(Path(options.undo), desired, hosts, yes=options.yes)
        if options.json:
            return Answer(json.dumps({"undone": undone, "kept": kept}, indent=2))
        return Answer(
            f"{undone} keys are as before. {kept} were changed or deleted since, and stay."
        )
    async with open_source(options, desired, hosts) as source:
        comparison = await compare_keys(options, source, desired)
        writes = comparison.to_write(overwrites=options.overwrite)
        folder = Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).recovery
        undo = UndoFile(folder, source.seen.cluster_ids[0])
        writer = KeyWriter(live=source.live, undo=undo)
        if writes:
            await check_writes(writes, source, source.seen, desired)
            proposal = "\n".join(_proposal_lines(options, source, comparison, desired))
            await confirm(proposal, desired, source.live.session, yes=options.yes)
            if not options.yes:  # a person can take a long time
                await check_writes(writes, source, await observe_serving(desired, hosts), desired)
            print_progress(f"writing {len(writes)} keys. To undo that: {_undo_line(undo, desired)}")
            await write_keys(writes, source.keys, writer, overwrites=options.overwrite)
    return _result(options, comparison, writer.written, undo, desired)


async def check_writes(
    writes: Sequence[Difference], source: OpenSource, seen: Observation, desired: Desired
) -> None:
    """RefusalError if these writes can do harm."""
    if refusal := refusals.refuse_full_cluster(writes, seen, desired):
        raise refusal.error()
    containers = sorted(refusals.needed_containers(writes))
    restored = sorted({difference.key for difference in writes}.intersection(containers))
    needed: dict[bytes, set[bytes]] = {}
    for form in {difference.form for difference in writes if difference.form}:
        needed.setdefault(form.resource, set()).add(form.encryption)
    live = refusals.LiveObjects(
        encryptions={
            resource: await _live_encryptions(resource, wanted, source.live)
            for resource, wanted in needed.items()
        },
        containers=await _containers_after(containers, restored, source),
    )
    if refusal := refusals.refuse_objects(writes, live):
        raise refusal.error()


async def _containers_after(
    keys: Sequence[bytes], restored: Sequence[bytes], source: OpenSource
) -> dict[bytes, KeyValue]:
    """A live namespace that terminates counts, also if --overwrite would replace it."""
    live = await source.live.read_keys(keys)
    terminating = {key: entry for key, entry in live.items() if kubernetes.is_terminating(entry)}
    return live | await source.keys.read_keys(restored) | terminating


async def _live_encryptions(resource: bytes, wanted: set[bytes], live: KeyStore) -> set[bytes]:
    found = set()
    async for entry in live.read_range(KeyRange.below(resource)):
        found.add(kubernetes.encryption_of(entry.value))
        if found >= wanted:
            break
    return found


async def write_keys(
    writes: Sequence[Difference], source: KeyStore, writer: KeyWriter, *, overwrites: bool
) -> None:
    """Only the values of one transaction are in memory."""
    hosts = source.hosts
    reported_at = hosts.clock()
    for keys in batches(writes):
        decide = partial(_decide, await source.read_keys(keys), overwrites=overwrites)
        await writer.write(keys, decide, are_missing=not overwrites)
        if hosts.clock() - reported_at > QUIET:
            reported_at = hosts.clock()
            print_progress(f"wrote {writer.written} of {len(writes)} keys")


def _decide(
    source: Mapping[bytes, KeyValue], key: bytes, live: KeyValue | None, *, overwrites: bool
) -> KeyWrite | None:
    state = key_state(source[key], live)
    if state == "missing" or (overwrites and state == "changed"):
        return KeyWrite(key=key, value=source[key].value, previous=live)
    return None


def _proposal_lines(
    options: RestoreKeysOptions, source: OpenSource, comparison: KeyComparison, desired: Desired
) -> Iterator[str]:
    writes = comparison.to_write(overwrites=options.overwrite)
    stack = desired.stack.rpartition("/")[2]
    title = f"Keys for {desired.cluster} in the stack {stack}, from {source.words}:"
    yield summary_table(title, comparison)
    yield ""
    yield from (f"  {printable_key(difference.key)}" for difference in writes[:SHOWN_KEYS])
    if len(writes) > SHOWN_KEYS:
        yield f"  and {len(writes) - SHOWN_KEYS} more. The command `keys` lists all"
    size = size_text(sum(difference.size for difference in writes))
    existing = "A key that exists stays."
    if options.overwrite:
        existing = f"It overwrites {comparison.totals['changed']} values, and saves them first."
    notes = [f"This writes {len(writes)} keys, {size}. {existing} No member restarts."]
    if source.is_of_other_cluster:
        notes.append("Warning: the backup is of another cluster.")
    if options.namespaces:
        notes.append(kubernetes.LEFT_OUT)
    notes += kubernetes.object_notes({one.form for one in writes if one.form})
    yield ""
    yield from (wrap_text(note, WIDTH) for note in notes)


def _undo_line(undo: UndoFile, desired: Desired) -> str:
    return command_line(f"restore-keys --undo {undo.path}", desired.stack)


def _result(
    options: RestoreKeysOptions,
    comparison: KeyComparison,
    written: int,
    undo: UndoFile,
    desired: Desired,
) -> Answer:
    totals = comparison.totals
    kept = totals["missing"] + totals["changed"] - written
    if options.json:
        counts = {
            "written": written,
            "kept": kept,
            "same": totals["same"],
            "leased": totals["leased"],
        }
        return Answer(json.dumps(counts | {"undo": str(undo.path) if written else None}, indent=2))
    lines = [f"{written} keys were written, and read back." if written else "No key was written."]
    if totals["same"]:
        lines.append(f"{totals['same']} keys have the same value already.")
    if kept:
        hint = "" if options.overwrite else " --overwrite replaces their values."
        lines.append(f"{kept} keys exist, and stay as they are.{hint}")
    if totals["leased"]:
        lines.append(f"{totals['leased']} keys have leases, and were left out.")
    if written and any(difference.form for difference in comparison.differences):
        lines.append("Now restart kube-controller-manager on every control plane node.")
    if written:
        lines.append(f"To undo this, run:\n  {_undo_line(undo, desired)}")
    return Answer("\n".join(lines))


COMMAND = Subcommand(
    name="restore-keys",
    group=CommandGroup.BACKUPS,
    summary="put deleted keys back from a backup while the cluster runs; asks first",
    example="--from latest --namespace shop --stack production",
    options=RestoreKeysOptions,
    action=OnHosts(restore_keys, locks_stack=True),
    stack_option=StackOption(allows_stdin=False),
    changes_cluster=True,
)
