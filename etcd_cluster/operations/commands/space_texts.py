"""The results of `defrag` and `free-space`, as tables and as JSON."""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from etcd_cluster.operations.commands.shared.arguments import Answer
from etcd_cluster.operations.commands.status.table import draw_table
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.invocation import command_line
from etcd_cluster.operations.observe.usage import Usage
from etcd_cluster.operations.state import alarms
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.space import NEAR_QUOTA, database_sizes
from etcd_cluster.operations.state.units import size_text

ROWS = 10  # prefixes in the table. The JSON has all
MORE_ROOM = "Raise settings.quota and run 'pulumi up'. Or delete keys that you do not need, and run this command again."


@dataclass(frozen=True)
class SpaceResult:
    """The databases before and after the command."""

    desired: Desired
    before: Mapping[str, int | None]  # bytes, for each member that was defragmented
    seen: Observation

    @property
    def as_json(self) -> dict[str, Any]:
        """Sizes are bytes."""
        after = database_sizes(self.seen)
        return {
            "members": [
                {"name": name, "before": was, "after": after[name]}
                for name, was in self.before.items()
            ],
            "quota": self.desired.preflight.quota,
            "alarms": alarms.cluster_alarms(self.seen),
        }

    def __str__(self) -> str:
        """A row for each member."""
        after, quota = database_sizes(self.seen), size_text(self.desired.preflight.quota)
        rows = [
            (name, size_text(was), size_text(after[name]), quota)
            for name, was in self.before.items()
        ]
        return draw_table(
            f"databases of {self.desired.cluster}:", ("member", "before", "after", "quota"), rows
        )


def defragmented(result: SpaceResult, *, as_json: bool) -> Answer:
    """The output of `defrag`."""
    end = f"{result.desired.cluster}: all members are healthy"
    if alarms.cluster_alarms(result.seen):
        end = f"etcd still reports the alarm NOSPACE. Run: {command_line('free-space', result.desired.stack)}"
    return Answer(json.dumps(result.as_json, indent=2) if as_json else f"{result}\n\n{end}")


def freed(result: SpaceResult, usage: Usage | None, *, as_json: bool) -> Answer:
    """The output of `free-space`. It is a refusal if the cluster still accepts no writes."""
    full = bool(alarms.cluster_alarms(result.seen))
    code = RefusalError.exit_code if full else 0
    if as_json:
        return Answer(
            json.dumps(result.as_json | (_usage_json(usage) if usage else {}), indent=2), code
        )
    share = max(database_sizes(result.seen).values()) / result.desired.preflight.quota
    end = f"{result.desired.cluster} {'still accepts no' if full else 'accepts'} writes."
    end += f" Without former values, its database needs {int(share * 100)} % of settings.quota."
    advice = f" {MORE_ROOM}" if share >= NEAR_QUOTA else ""
    tables = [str(result), *([_usage_table(usage)] if usage and usage.shares else [])]
    return Answer("\n\n".join([*tables, end + advice]), code)


def _usage_json(usage: Usage) -> dict[str, Any]:
    prefixes = [
        {"prefix": prefix, "keys": share.keys, "size": share.size, "estimated": bool(share.skipped)}
        for prefix, share in usage.shares.items()
    ]
    return {"prefixes": prefixes, "unread_keys": usage.unread}


def _usage_table(usage: Usage) -> str:
    rows = [
        (
            prefix or "(no prefix)",
            str(share.keys),
            f"{'about ' if share.skipped else ''}{size_text(share.size)}",
        )
        for prefix, share in list(usage.shares.items())[:ROWS]
    ]
    if rest := list(usage.shares.values())[ROWS:]:
        rows.append(
            (
                "(all others)",
                str(sum(one.keys for one in rest)),
                size_text(sum(one.size for one in rest)),
            )
        )
    if usage.unread:
        rows.append(("(not read)", str(usage.unread), size_text(None)))
    return draw_table("keys that fill the database:", ("prefix", "keys", "size"), rows)
