"""Which changes of a stack have to wait for another stack, and until when. Pure."""

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

from etcd_cluster.config.promotion import Promotion
from etcd_cluster.config.stack_names import is_outputs_file
from etcd_cluster.etcd.quantities import format_duration
from etcd_cluster.operations.environments.history import (
    History,
    Period,
    changed_keys,
    periods,
    running_values,
)
from etcd_cluster.operations.environments.profiles import (
    effective_history,
    effective_values,
    profile_value,
)
from etcd_cluster.operations.environments.values import (
    DEFAULT,
    PROFILE,
    PROFILE_KEYS,
    RELEASE,
    SETTINGS,
    format_pair,
    is_same_version,
)

ALMOST_A_MINUTE = timedelta(seconds=59)  # times are printed without seconds


@dataclass(frozen=True)
class Change:
    """A value that this run changes."""

    key: str
    former: str
    value: str
    settings: tuple[
        "Change", ...
    ] = ()  # of a profile: what it changes. These are checked instead of its name

    def __str__(self) -> str:
        """The key with both values."""
        return f"{self.key}: {' -> '.join(format_pair(self.key, self.former, self.value))}"


def is_gated(key: str, exceptions: Iterable[str] = ()) -> bool:
    """Whether changes of this key wait for the other stack."""
    return (key in {RELEASE, PROFILE} or key.startswith(SETTINGS)) and not is_excepted(
        key, exceptions
    )


def is_excepted(key: str, exceptions: Iterable[str]) -> bool:
    """Whether the key, or a key above it, is one of the exceptions."""
    return any(f"{key}.".startswith(f"{one}.") for one in exceptions)


def gated_changes(
    own: History, values: Mapping[str, str], exceptions: Iterable[str]
) -> list[Change]:
    """The changes of effective values that wait for the other stack.

    A return to an earlier value of this stack does not wait.
    """
    own, values, exceptions = effective_history(own), effective_values(values), tuple(exceptions)
    now = running_values(own)
    found = {
        key: Change(key, now.get(key, DEFAULT), values.get(key, DEFAULT))
        for key in changed_keys(own, values)
    }
    profile = found.pop(PROFILE, None)
    new = [one for one in found.values() if one.value not in own.get(one.key, {}).values()]
    by_profile = [one for one in new if profile and _is_caused_by(one, profile)]
    direct = [one for one in new if one not in by_profile]
    if profile and by_profile:
        checked = tuple(one for one in by_profile if is_gated(one.key, exceptions))
        direct.insert(0, replace(profile, settings=checked))
    return [one for one in direct if is_gated(one.key, exceptions)]


def _is_caused_by(change: Change, profile: Change) -> bool:
    """Whether the setting changes from the value of the former profile to that of the new one."""
    if change.key not in PROFILE_KEYS:
        return False
    is_former = change.former == profile_value(change.key, profile.former)
    return is_former and change.value == profile_value(change.key, profile.value)


def describe_source(source: str) -> str:
    """The other stack as messages name it."""
    return f"the stack of {source}" if is_outputs_file(source) else source


def reasons_to_wait(
    changes: Iterable[Change], promotion: Promotion, history: History, now: datetime
) -> list[str]:
    """The changes that have to wait for the other stack, which has this history. Each has the reason below it."""
    history, found = effective_history(history), []
    for change in changes:
        reasons = []
        for part in change.settings or (change,):
            if reason := reason_to_wait(
                part, promotion.source, history, promotion.healthy_for, now
            ):
                reasons.append(reason if part is change else f"{part}: {reason}")
        if reasons:
            found.append("\n    ".join([str(change), *reasons]))
    return found


def reason_to_wait(
    change: Change, source: str, history: History, healthy_for: timedelta, now: datetime
) -> str:
    """Why the change has to wait for the other stack, which has this history; empty if it need not wait."""
    other, ran = describe_source(source), periods(history, change.key)
    times = [ran[place][1:] for place in _places(ran, change.value) if not _taken_back(ran, place)]
    if any((end or now) - start >= healthy_for for start, end in times):
        return ""
    needed = format_duration(healthy_for)
    then = f", write {source} again" if is_outputs_file(source) else ""
    then += f", then wait for {needed}" if healthy_for else ""
    if not times:
        return _absent(change, other, ran, then)
    start, end = times[-1]
    if end:
        until = f"{format_time(start)} to {format_time(end)}"
        return f"{other} ran this value only from {until}; make this change in {other} again{then}"
    if start > now:
        return (
            f"{other} has run this value since {format_time(start)}, but the clock of this machine shows {format_time(now)}; "
            f"correct the clock. If the clock was wrong when {other} changed, the next change of {other} corrects this "
            "time"
        )
    allowed = format_time(start + healthy_for + ALMOST_A_MINUTE)
    return (
        f"{other} has run this value since {format_time(start)}, and healthy_for is {needed}; the change is allowed after "
        f"{allowed}"
    )


def _places(ran: Sequence[Period], value: str) -> list[int]:
    return [place for place, (one, *_) in enumerate(ran) if one == value]


def _taken_back(ran: Sequence[Period], place: int) -> bool:
    """Whether the stack returned to an earlier value after this one: maybe this one was bad."""
    return place + 1 < len(ran) and bool(_places(ran[:place], ran[place + 1][0]))


def _absent(change: Change, other: str, ran: Sequence[Period], then: str) -> str:
    """Why no time counts for the new value."""
    runs, wanted = format_pair(change.key, ran[-1][0], change.value)
    if places := _places(ran, change.value):
        former, _ = format_pair(change.key, ran[places[-1] + 1][0], change.value)
        returned = (
            f"{other} returned from this value to {former} on {format_time(ran[places[-1] + 1][1])}"
        )
        return f"{returned}; if the value is good, make this change in {other} again{then}"
    if change.key == RELEASE and is_same_version(runs, wanted):
        return (
            f"{other} runs this version from other files: {runs}, not {wanted}; use the same directory, archive or URL "
            "in both stacks"
        )
    return f"{other} runs {runs}, and has never run the new value; make this change in {other} first{then}"


def refusal_text(stack: str, source: str, reasons: Iterable[str], override: str) -> str:
    """The message for changes that have to wait."""
    lines = [f"  {reason}" for reason in reasons]
    former = f". {json.dumps(override)} was written for an earlier change" if override else ""
    return "\n".join(
        [
            f"nothing was changed, because this change of {stack} has to wait for {describe_source(source)}:",
            *lines,
            f"If the change cannot wait, write {'a new' if override else 'the'} reason into promotion.override{former}",
        ]
    )


def format_time(time: datetime) -> str:
    """The time, to the minute."""
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M} UTC"
