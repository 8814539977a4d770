"""What the stack of a walk records for the stacks that follow it, and what it has really run."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from etcd_cluster.environments import gate
from etcd_cluster.environments.history import History, with_health_check
from etcd_cluster.state.desired import FileSet

START = datetime(2027, 1, 1, tzinfo=UTC)
SETTING = "settings.log_level"  # stands for the settings of the model


def time_of(hours: int) -> datetime:
    return START + timedelta(hours=hours)


def values_of(file_set: FileSet) -> dict[str, str]:
    return {"release": file_set.release, SETTING: file_set.settings}


@dataclass
class Period:
    """All members had a value at the end of a run, and no later run has finished with another one."""

    value: str
    start: int  # hours
    is_taken_back: bool = False


@dataclass
class Staging:
    history: History = field(default_factory=dict)  # the output `healthy_since`
    begun: Mapping[str, Any] = field(default_factory=dict, compare=False)  # what the latest run takes back
    periods: dict[str, list[Period]] = field(default_factory=dict)  # the truth, by key

    def begin(self, wanted: FileSet) -> None:
        self.begun = gate.begun_returns(self.history, self.begun, values_of(wanted))

    def finish(self, wanted: FileSet, hours: int, *, is_complete: bool) -> None:
        """Record a successful run. It is not complete if it has paused, or skipped a member."""
        self.history = gate.with_returns(self.history, self.begun)
        if not is_complete:
            return
        self.history = with_health_check(self.history, values_of(wanted), time_of(hours))
        for key, value in values_of(wanted).items():
            periods = self.periods.setdefault(key, [])
            if periods[1:] and periods[-2].value == value != periods[-1].value:
                periods[-1].is_taken_back = True
            if not periods or periods[-1].value != value or periods[-1].is_taken_back:
                periods.append(Period(value, hours))

    def note_switches(self, switched_to: Collection[FileSet], wanted: FileSet) -> None:
        """Mark a value as taken back if a run has given a member the one before it, which was good."""
        for key, value in values_of(wanted).items():
            *_, before, last = [None, None, *self.periods.get(key, ())]
            is_good = before and before.value == value != last.value and not self._was_taken_back(key, value)
            if is_good and any(values_of(one)[key] == value for one in switched_to):
                last.is_taken_back = True

    def _was_taken_back(self, key: str, value: str) -> bool:
        """Return whether the first period of this value was followed by a return to an earlier one."""
        values = [period.value for period in self.periods[key]]
        first = values.index(value)
        return self.periods[key][first].is_taken_back or not {*values[:first]}.isdisjoint(values[first:])
