"""`restore-keys`: restores missing etcd keys from a backup, a file or a revision."""

import os
from argparse import ArgumentParser
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from etcd_cluster.cli.keys.options import KeyOptions
from etcd_cluster.cli.keys.question import confirm
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Consent,
    Scope,
    StackOption,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.common.text_layout import count_text, wrap_text
from etcd_cluster.keys.differences import KeyComparison
from etcd_cluster.keys.earlier import earlier_option
from etcd_cluster.keys.outcome import KeyOutcome, outcome_lines
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.keys import printable_key
from etcd_cluster.workflows.keys.restore import (
    KeyRestoreRequest,
    put_back_keys,
    undo_line,
)
from etcd_cluster.workflows.keys.undo import undo_keys
from etcd_cluster.workflows.keys.undo_file import UndoFile
from etcd_cluster.workflows.restore.request import LATEST


@dataclass(frozen=True, kw_only=True)
class RestoreKeysOptions(KeyRestoreRequest, KeyOptions):
    """The options of `restore-keys`."""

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
    ask = partial(confirm, desired, yes=options.yes)
    if options.undo is not None:
        prefixes = tuple(map(os.fsencode, options.prefixes))
        undone, kept = await undo_keys(Path(options.undo), prefixes, desired, hosts, ask)
        if options.json:
            return Answer.of_json({"undone": undone, "kept": kept})
        return Answer(
            f"{count_text(undone, 'key is', 'keys are')} as before. "
            f"{count_text(kept, 'was', 'were')} changed or deleted since, and not undone."
        )
    outcome, comparison, undo, source = await put_back_keys(options, desired, hosts, ask)
    code = 1 if outcome.losses else 0
    if options.json:
        return Answer.of_json(_outcome_json(outcome, comparison, undo), code)
    lines = list(outcome_lines(outcome, comparison, overwrites=options.overwrite))
    if outcome.written:
        lines.append(f"To undo this, run:\n  {undo_line(undo, desired)}")
    elif not outcome.losses:
        lines.append(str(earlier_option(source.earlier, options.choice, desired.stack)).rstrip())
    return Answer(wrap_text("\n".join(lines)), code)


def _outcome_json(
    outcome: KeyOutcome, comparison: KeyComparison, undo: UndoFile
) -> dict[str, object]:
    totals = comparison.totals
    losses = sorted(outcome.losses.items())
    return {
        "written": outcome.written,
        "kept": totals["missing"] + totals["changed"] - outcome.written,
        "same": totals["same"],
        "leased": totals["leased"],
        "undo": str(undo.path) if outcome.written else None,
        "not_back": [{"key": printable_key(key), "reason": loss} for key, loss in losses],
    }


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
