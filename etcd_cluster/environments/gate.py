"""The promotion gate: decides which changes must wait for another stack, and for how long. Pure."""

import json
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import Any

from etcd_cluster.common.quantities import format_duration
from etcd_cluster.common.stack_names import is_outputs_file
from etcd_cluster.config.promotion import Promotion
from etcd_cluster.environments.history import (
    NOT_YET,
    History,
    Period,
    changed_keys,
    periods,
    running_values,
    timestamp,
)
from etcd_cluster.environments.profiles import effective_history, effective_values, profile_value
from etcd_cluster.environments.values import (
    DEFAULT,
    PROFILE,
    PROFILE_KEYS,
    RELEASE,
    SETTINGS,
    format_pair,
    is_same_version,
    release_version,
)

ALMOST_A_MINUTE = timedelta(seconds=59)  # times are printed without seconds


@dataclass(frozen=True)
class Change:
    """A changed configuration value, which may have to run in another stack first."""

    key: str
    previous: str
    value: str
    # For a profile change: the settings that it changes, which are checked instead of its name.
    settings: tuple[Change, ...] = ()

    def __str__(self) -> str:
        """Format the change as `key: previous -> value`."""
        previous, value = format_pair(self.key, self.previous, self.value)
        return f"{self.key}: {previous} -> {value}"


def is_gated(key: str, exceptions: Iterable[str] = ()) -> bool:
    """Return whether a change to this configuration key must first run in another stack."""
    is_promoted = key in {RELEASE, PROFILE} or key.startswith(SETTINGS)
    return is_promoted and not is_excepted(key, exceptions)


def is_excepted(key: str, exceptions: Iterable[str]) -> bool:
    """Return whether the dotted configuration key, or a parent of it, is in `exceptions`."""
    return any(f"{key}.".startswith(f"{exception}.") for exception in exceptions)


def has_own_files(exceptions: Iterable[str]) -> bool:
    """Return whether `exceptions` lets the stacks get one version of etcd from different files."""
    return any(exception.startswith(f"{RELEASE}.") for exception in exceptions)


def gated_changes(
    own: History, values: Mapping[str, str], exceptions: Iterable[str]
) -> list[Change]:
    """Return the changes in `values` that must run in another stack before this stack gets them.

    `own` is this stack's configuration history. A change back to a value that this stack has run
    before is not returned, and neither is a change to a key in `exceptions`.
    """
    exceptions = tuple(exceptions)
    own = _compared_history(own, exceptions)
    compared = {
        key: _compared(key, one, exceptions) for key, one in effective_values(values).items()
    }
    changes = _changes_by_key(own, compared)
    profile = changes.pop(PROFILE, None)
    direct: list[Change] = []
    by_profile: list[Change] = []
    for change in changes.values():
        if change.value in own.get(change.key, {}).values():
            continue
        if profile and _is_caused_by(change, profile):
            by_profile.append(change)
        else:
            direct.append(change)
    if profile and by_profile:
        settings = tuple(change for change in by_profile if is_gated(change.key, exceptions))
        direct.insert(0, replace(profile, settings=settings))
    return [change for change in direct if is_gated(change.key, exceptions)]


def _compared_history(history: History, exceptions: Collection[str]) -> History:
    return {
        key: {time: _compared(key, value, exceptions) for time, value in times.items()}
        for key, times in effective_history(history).items()
    }


def _compared(key: str, value: str, exceptions: Collection[str]) -> str:
    """Return the value, or only the version of a release whose source or files may differ."""
    return release_version(value) if key == RELEASE and has_own_files(exceptions) else value


def _changes_by_key(history: History, values: Mapping[str, str]) -> dict[str, Change]:
    running = running_values(history)
    return {
        key: Change(key, running.get(key, DEFAULT), values.get(key, DEFAULT))
        for key in changed_keys(history, values)
    }


def _is_caused_by(change: Change, profile: Change) -> bool:
    """Return whether a setting's `change` is from the old profile's value to the new profile's."""
    if change.key not in PROFILE_KEYS:
        return False
    is_previous = change.previous == profile_value(change.key, profile.previous)
    return is_previous and change.value == profile_value(change.key, profile.value)


def describe_source(source: str) -> str:
    """Return the display name of a promotion source: a stack name or a file of stack outputs."""
    return f"the stack of {source}" if is_outputs_file(source) else source


def reasons_to_wait(
    changes: Iterable[Change], promotion: Promotion, history: History, now: datetime
) -> list[str]:
    """Return a message with reasons for each change that may not be promoted yet.

    `history` holds the values that the source stack of the promotion has run.
    """
    history = _compared_history(history, promotion.exceptions)
    texts = []
    for change in changes:
        reasons = []
        for part in change.settings or (change,):
            reason = reason_to_wait(part, promotion.source, history, promotion.healthy_for, now)
            if reason:
                reasons.append(reason if part is change else f"{part}: {reason}")
        if reasons:
            texts.append("\n    - ".join([str(change), *reasons]))
    return texts


def reason_to_wait(
    change: Change, source: str, history: History, healthy_for: timedelta, now: datetime
) -> str:
    """Return why `change` may not be promoted from the stack `source` yet, or "" if it may.

    `history`, the history of `source`, must show that it ran the new value for `healthy_for`.
    """
    other = describe_source(source)
    all_periods = periods(history, change.key)
    counted = _periods_that_count(all_periods, change.value)
    if any(min(period.end or now, now) - period.start >= healthy_for for period in counted):
        return ""
    next_steps = _next_steps(source, healthy_for)
    if not counted:
        return _why_no_period_counts(change, other, all_periods, next_steps)
    last = counted[-1]
    since = format_time(last.start)
    if last.end:
        return (
            f"{other} ran this value only from {since} to {format_time(last.end)}; "
            f"make this change in {other} again{next_steps}"
        )
    if timestamp(last.start) == NOT_YET:
        return f"{other} has not finished its return to this value; finish it{next_steps}"
    if last.start > now:
        return (
            f"{other} has run this value since {since}, "
            f"but the clock of this machine shows {format_time(now)}; correct the clock. "
            f"If the clock was wrong when {other} changed, "
            f"the next change of {other} corrects this time"
        )
    allowed = format_time(last.start + healthy_for + ALMOST_A_MINUTE)
    return (
        f"{other} has run this value since {since}, "
        f"and healthy_for is {format_duration(healthy_for)}; the change is allowed after {allowed}"
    )


def _next_steps(source: str, healthy_for: timedelta) -> str:
    """Return the end of a sentence that tells the user what to do after changing `source`."""
    text = ""
    if is_outputs_file(source):
        text += f", write {source} again"
    if healthy_for:
        text += f", then wait for {format_duration(healthy_for)}"
    return text


def begun_returns(
    history: History, last: Mapping[str, Any], values: Mapping[str, str]
) -> dict[str, Any]:
    """Return the record of all returns to earlier values that have begun since `history` changed.

    `last` is the previous such record, and `values` are those of the run that begins now. Only a
    return to a value that has proved good counts. One that was taken back before has to pass a
    whole rollout again, like a new one.
    """
    begun = with_returns(history, last)
    returns = {key: times[NOT_YET] for key, times in begun.items() if NOT_YET in times}
    for key in set(changed_keys(begun, values)).intersection(begun):
        if _periods_that_count(periods(begun, key), values.get(key, DEFAULT)):
            returns[key] = values.get(key, DEFAULT)
    return {"after": _last_timestamp(history), "returns": returns}


def with_returns(history: History, begun: Mapping[str, Any]) -> History:
    """Return the history with the returns in `begun`, unless a run has finished since.

    A return takes back the later values at once, but its own period has not started yet.
    """
    returns = begun["returns"] if begun.get("after") == _last_timestamp(history) else {}
    return {
        key: {**times, NOT_YET: returns[key]} if key in returns else times
        for key, times in history.items()
    }


def _last_timestamp(history: History) -> str:
    return max(
        (time for times in history.values() for time in times if time != NOT_YET), default=""
    )


def _periods_that_count(all_periods: Sequence[Period], value: str) -> list[Period]:
    return [
        period
        for index, period in enumerate(all_periods)
        if period.value == value and not _revert_of(all_periods, index)
    ]


def _revert_of(all_periods: Sequence[Period], index: int) -> Period | None:
    """Return the first period after `index` that returned to a value from before it, or None."""
    earlier = {period.value for period in all_periods[:index]} - {all_periods[index].value}
    return next((period for period in all_periods[index + 1 :] if period.value in earlier), None)


def _why_no_period_counts(
    change: Change, other: str, all_periods: Sequence[Period], next_steps: str
) -> str:
    indexes = [index for index, period in enumerate(all_periods) if period.value == change.value]
    if indexes and (revert := _revert_of(all_periods, indexes[-1])):
        previous, _ = format_pair(change.key, revert.value, change.value)
        event = f"returned from this value to {previous} on {format_time(revert.start)}"
        if timestamp(revert.start) == NOT_YET:
            event = f"has begun to return from this value to {previous}"
        return (
            f"{other} {event}; if the value is good, make this change in {other} again{next_steps}"
        )
    running, wanted = format_pair(change.key, all_periods[-1].value, change.value)
    if change.key == RELEASE and is_same_version(running, wanted):
        return (
            f"{other} runs this version from other files: {running}, not {wanted}; "
            "use the same directory, archive or URL in both stacks"
        )
    return (
        f"{other} runs {running}, and has never run the new value; "
        f"make this change in {other} first{next_steps}"
    )


def refusal_text(stack: str, source: str, reasons: Iterable[str], override: str) -> str:
    """Return the error message for changes to `stack` that must first run in `source`.

    `override` is a `promotion.override` reason that an earlier change has used up, or "".
    """
    other = describe_source(source)
    lines = [f"no host was changed, because this change of {stack} has to wait for {other}:"]
    lines += [f"  - {reason}" for reason in reasons]
    if override:
        lines.append(
            "If the change cannot wait, write a new reason into promotion.override. "
            f"{json.dumps(override)} was written for an earlier change"
        )
    else:
        lines.append("If the change cannot wait, write the reason into promotion.override")
    return "\n".join(lines)


def format_time(time: datetime) -> str:
    """Format the time in UTC, to the minute."""
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M} UTC"
