"""The history of the values that a cluster ran, each with the time of its first health check.

It is stored as a stack output.
"""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import NamedTuple

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.stack_names import is_outputs_file
from etcd_cluster.environments.values import DEFAULT
from etcd_cluster.state.recorded import LastRun

History = Mapping[str, Mapping[str, str]]  # key -> time -> the value since then

OUTPUT = "healthy_since"
KEPT = 10  # values kept per key
TIME_FORMAT = "%Y-%m-%dT%H:%M:%SZ"  # sorts chronologically as text
NOT_YET = "9999-01-01T00:00:00Z"  # the time of a value to which the cluster has begun to return


class Period(NamedTuple):
    """A configuration value, and the time span in which the cluster ran with it."""

    value: str
    start: datetime
    end: datetime | None  # None: the cluster still runs it


def history_from_outputs(stack: str, last: LastRun) -> History:
    """Return the configuration history in a stack's `healthy_since` output.

    `stack` is a stack name or an outputs file. Raise OperationError if it has no valid history.
    """
    history = last.healthy_since
    if history and _is_valid(history):
        return history
    if is_outputs_file(stack):
        raise OperationError(
            f"the file {stack} does not have a valid output {OUTPUT}; "
            f"export the attribute {OUTPUT} under this name if its program uses Cluster, "
            f"run {quoted_pulumi('up', stack='ITS_STACK')}, then write the file again"
        )
    if last.cluster_id:
        raise OperationError(
            f"{stack} does not have the output {OUTPUT}, "
            "because an earlier version of this program changed it last; "
            f"run {quoted_pulumi('up', stack=stack)}"
        )
    raise OperationError(f"{stack} has no cluster; run {quoted_pulumi('up', stack=stack)}")


def _is_valid(history: History) -> bool:
    """Return whether every key of the history has entries, each a valid timestamp and a string."""
    try:
        for times in history.values():
            if not times:
                return False
            for time, value in times.items():
                datetime.strptime(time, TIME_FORMAT)
                if not isinstance(value, str):
                    return False
    except AttributeError, TypeError, ValueError:
        return False
    return True


def running_values(history: History) -> dict[str, str]:
    """Return the latest value of each key in the history, omitting those recorded as DEFAULT."""
    last = {key: times[max(times)] for key, times in history.items()}
    return {key: value for key, value in last.items() if value != DEFAULT}


def changed_keys(history: History, values: Mapping[str, str]) -> tuple[str, ...]:
    """Return the configuration keys for which `values` differs from what the cluster runs now."""
    running = running_values(history)
    keys = sorted({*running, *values})
    return tuple(key for key in keys if running.get(key) != values.get(key))


def with_health_check(history: History, values: Mapping[str, str], now: datetime) -> History:
    """Return `history` with each changed entry of `values` recorded as healthy since `now`."""
    # A return that is given up must stay in the history too, so it ends just before `now`.
    returned_at = timestamp(now - timedelta(seconds=1))
    history = {
        key: {returned_at if time == NOT_YET else time: times[time] for time in sorted(times)}
        for key, times in history.items()
    }
    keys = changed_keys(history, values)
    if not keys:
        return history
    checked_at = timestamp(now)
    updated = {key: _not_later_than(checked_at, times) for key, times in history.items()}
    first = first_timestamp(updated)
    default_since_first = {first: DEFAULT} if first else {}
    for key in keys:
        times = {**updated.get(key, default_since_first), checked_at: values.get(key, DEFAULT)}
        updated[key] = dict(sorted(times.items())[-KEPT:])
    return updated


def _not_later_than(latest: str, times: Mapping[str, str]) -> dict[str, str]:
    """Return `times`, which maps timestamps to values, with later timestamps set to `latest`.

    A timestamp after `latest` means that the clock went back, so one of the two is wrong. If
    several values get the same timestamp, the newest value is kept.
    """
    return {min(time, latest): times[time] for time in sorted(times)}


def timestamp(time: datetime) -> str:
    """Format the time in UTC as `YYYY-MM-DDTHH:MM:SSZ`."""
    return time.astimezone(UTC).strftime(TIME_FORMAT)


def first_timestamp(history: History) -> str:
    """Return the earliest timestamp of any key in the history, or "" if the history is empty."""
    return min((time for times in history.values() for time in times), default="")


def periods(history: History, key: str) -> list[Period]:
    """Return each value of the key with the period in which the cluster ran it, oldest first."""
    times = history.get(key) or {first_timestamp(history): DEFAULT}
    values = [times[time] for time in sorted(times)]
    starts = [datetime.fromisoformat(time) for time in sorted(times)]
    ends = [*starts[1:], None]
    return list(map(Period, values, starts, ends, strict=True))
