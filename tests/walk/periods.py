"""What the members of a walk's cluster have really run, and for how long. The promise of `promotion` needs that."""

from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from etcd_cluster.state.desired import FileSet

START = datetime(2027, 1, 1, tzinfo=UTC)
SETTING = "settings.snapshot_count"  # stands for the settings of the model


def time_of(hours: int) -> datetime:
    return START + timedelta(hours=hours)


def _values_of(file_set: FileSet) -> dict[str, str]:
    return {"release": file_set.release, SETTING: file_set.settings.partition("-")[0]}


@dataclass
class Period:
    """All members had a value at the end of a run, and no later run has finished with another one."""

    value: str
    start: int  # hours
    is_taken_back: bool = False


@dataclass
class Periods:
    by_key: dict[str, list[Period]] = field(default_factory=dict)

    def finish(self, wanted: FileSet, hours: int) -> None:
        """Record a successful run that has reached all members."""
        for key, value in _values_of(wanted).items():
            periods = self.by_key.setdefault(key, [])
            if periods[1:] and periods[-2].value == value != periods[-1].value:
                periods[-1].is_taken_back = True
            if not periods or periods[-1].value != value or periods[-1].is_taken_back:
                periods.append(Period(value, hours))

    def note_switches(self, switched_to: Collection[FileSet], wanted: FileSet) -> None:
        """Mark a value as taken back if a run has given a member the one before it, which was good."""
        for key, value in _values_of(wanted).items():
            *_, before, last = [None, None, *self.by_key.get(key, ())]
            is_good = before and before.value == value != last.value and not self._was_taken_back(key, value)
            if is_good and any(_values_of(one)[key] == value for one in switched_to):
                last.is_taken_back = True

    def _was_taken_back(self, key: str, value: str) -> bool:
        """Return whether the first period of this value was followed by a return to an earlier one."""
        values = [period.value for period in self.by_key[key]]
        first = values.index(value)
        return self.by_key[key][first].is_taken_back or not {*values[:first]}.isdisjoint(values[first:])
