"""Production never gets a value that staging has not run for `healthy_for`, or has begun to take back.

The stack of the walk is staging. After each command, a production that has none of its values asks for each of them.
"""

from collections.abc import Iterator
from datetime import timedelta
from typing import TYPE_CHECKING

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.promotion import Promotion
from etcd_cluster.environments import gate
from etcd_cluster.environments.history import timestamp
from tests.walk.periods import SETTING, START, time_of
from tests.walk.program.stack_file import SNAPSHOT_COUNTS
from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome

HEALTHY_FOR = 3  # commands, each of which takes an hour
FOLLOWING = Promotion.model_validate_json('{"from": "s", "except": ["release.url"]}')
PROMOTION = copy_with(FOLLOWING, healthy_for=timedelta(hours=HEALTHY_FOR))
OWN = {"release": "3.4.0-0", SETTING: "1"}
SETTINGS = {str(count): name for name, count in SNAPSHOT_COUNTS.items()}


def check(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    finished = after.stack.outputs.get("healthy_since")
    if not finished or outcome.line[0] != "pulumi":
        return
    history = gate.with_returns(finished, after.stack.begun_run)
    own = {key: {timestamp(START): value} for key, value in OWN.items()}
    for key, periods in after.stack.periods.by_key.items():
        ends = [*(period.start for period in periods[1:]), after.hours]
        proved = {
            period.value
            for period, end in zip(periods, ends, strict=True)
            if end - period.start >= HEALTHY_FOR and not period.is_taken_back
        }
        for value in {one for one in finished[key].values() if SETTINGS.get(one, one.partition("-")[0]) not in proved}:
            changes = gate.gated_changes(own, OWN | {key: value}, PROMOTION.exceptions)
            if not gate.reasons_to_wait(changes, PROMOTION, history, time_of(after.hours)):
                yield f"promise: production would get {key} {value}, but staging has run {periods}"
