"""The values that a cluster ran, each with the time of its first health check. They are an output of its stack."""

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from etcd_cluster.config.stack_names import is_outputs_file
from etcd_cluster.operations.environments.values import DEFAULT
from etcd_cluster.operations.errors import OperationError

History = Mapping[str, Mapping[str, str]]  # key -> time -> the value since then
Period = tuple[
    str, datetime, datetime | None
]  # a value, since when, and until when; None: until now

OUTPUT = "healthy_since"
KEPT = 10  # values of each key
FORM = "%Y-%m-%dT%H:%M:%SZ"  # sorted as text, such times are in their order


def history_from_outputs(stack: str, outputs: Mapping[str, Any]) -> History:
    """The history in these outputs of the stack, or of the file with this name; OperationError if there is none."""
    found: History = outputs.get(OUTPUT) or {}
    if found and _valid(found):
        return found
    if is_outputs_file(stack):
        raise OperationError(
            f"the file {stack} does not have a valid output {OUTPUT}; run 'pulumi up' for its stack, then write the "
            "file again"
        )
    if outputs.get("cluster_id"):
        raise OperationError(
            f"{stack} does not have the output {OUTPUT}, because an earlier version of this program changed it last; "
            f"run 'pulumi up' for {stack}"
        )
    raise OperationError(f"{stack} has no cluster; run 'pulumi up' for {stack}")


def _valid(history: History) -> bool:
    """Whether all times and values have their form: a file can have been edited."""
    try:
        return all(
            times
            and all(
                datetime.strptime(at, FORM) and isinstance(value, str)
                for at, value in times.items()
            )
            for times in history.values()
        )
    except (AttributeError, TypeError, ValueError):
        return False


def running_values(history: History) -> dict[str, str]:
    """The values that the cluster runs now. Settings with their default have no key."""
    last = {key: times[max(times)] for key, times in history.items()}
    return {key: value for key, value in last.items() if value != DEFAULT}


def changed_keys(history: History, values: Mapping[str, str]) -> tuple[str, ...]:
    """The keys whose value is not the one that the cluster runs now."""
    now = running_values(history)
    return tuple(sorted(key for key in {*now, *values} if now.get(key) != values.get(key)))


def with_health_check(history: History, values: Mapping[str, str], now: datetime) -> History:
    """The history after a health check with these values. It stays the same if no value changed."""
    different = changed_keys(history, values)
    if not different:
        return history
    at = timestamp(now)
    # If the clock went back, later times were wrong, or this one is: no value has run for longer than it shows.
    past = {
        key: {min(time, at): times[time] for time in sorted(times)}
        for key, times in history.items()
    }
    first = first_timestamp(past)
    for key in different:
        former = past.get(key, {first: DEFAULT} if first else {})
        past[key] = dict(sorted({**former, at: values.get(key, DEFAULT)}.items())[-KEPT:])
    return past


def timestamp(time: datetime) -> str:
    """The time in the form of a history."""
    return time.astimezone(UTC).strftime(FORM)


def first_timestamp(history: History) -> str:
    """The time of the first health check in the history; empty if there is none."""
    return min((time for times in history.values() for time in times), default="")


def periods(history: History, key: str) -> list[Period]:
    """Each value of the key, with the time since when and until when the cluster ran it. None: it still does."""
    times = history.get(key) or {first_timestamp(history): DEFAULT}
    starts = sorted(times)
    ends = [*map(datetime.fromisoformat, starts[1:]), None]
    return [
        (times[start], datetime.fromisoformat(start), end)
        for start, end in zip(starts, ends, strict=True)
    ]
