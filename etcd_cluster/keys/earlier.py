"""Points to earlier backups that may still have the keys, as deletions are noticed late. Pure."""

from collections.abc import Sequence
from datetime import UTC, datetime

from etcd_cluster.advice.actions import Again, ByHand, Command
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.backups.reports import Backup

SHOWN_BACKUPS = 5


def backups_before(backup_id: str, history: Sequence[Backup]) -> tuple[Backup, ...]:
    """Return the backups made before this one. `history` must be sorted newest first."""
    ids = [backup.id for backup in history]
    return tuple(history[ids.index(backup_id) + 1 :]) if backup_id in ids else ()


def earlier_option(earlier: Sequence[Backup], choice: Sequence[str], stack: str) -> FixOption:
    """Return the fix option to look for deleted etcd keys in an earlier backup.

    `choice` contains the command-line options that select the keys.
    """
    when = "the keys were deleted before this source was made"
    if not earlier:
        return fix_option(
            ByHand(task="choose_source", text="name an earlier one with --from"), when=when
        )
    lines = ["--from also takes a time, for the last backup before it. The earlier backups are:"]
    lines += [f"  {one.short_id}  {_minute(one.time)}" for one in earlier[:SHOWN_BACKUPS]]
    if len(earlier) > SHOWN_BACKUPS:
        lines.append(
            f"  and {len(earlier) - SHOWN_BACKUPS} more, back to {_minute(earlier[-1].time)}"
        )
    listing = Command(arguments=("keys", "--from", earlier[0].short_id, *choice), stack=stack)
    return fix_option(listing, when=when, note="\n".join(lines))


def refuse_time(time: datetime, history: Sequence[Backup], others: Sequence[Backup]) -> Refusal:
    """Return the refusal for a `--from` time that is before the oldest backup in `history`.

    `others` are the backups of other clusters with the same name, such as a lost one, newest first.
    """
    last_before = {one.cluster_id: one for one in reversed(others) if one.time < time}
    choices = {f"the backup of the cluster {key}": one for key, one in last_before.items()}
    choices[f"the oldest one{' of this cluster' if last_before else ''}"] = history[-1]
    which = "only backups of another cluster with this name" if last_before else "no backup"
    fix = tuple(
        fix_option(
            Again(add=("--from", one.short_id)),
            when=f"you want {description}, of {_minute(one.time)}",
        )
        for description, one in choices.items()
    )
    return Refusal(problem=f"the backup store has {which} from before {_minute(time)}.", fix=fix)


def _minute(time: datetime) -> str:
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M} UTC"
