"""Adds to a history what version 0.2.0 left out of it. Pure.

That version did not record a setting that had etcd's default, even if the profile had another value. So its history
is the same for the 5s of the profile `kubernetes` and for a configured 10m. The state of the stack tells them apart:
the command that installs a member has the text of etcd.yml.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from etcd_cluster.config.profile import KUBERNETES
from etcd_cluster.operations.environments.history import History, running_values, timestamp
from etcd_cluster.operations.environments.profiles import profile_value
from etcd_cluster.operations.environments.values import PROFILE

Resource = Mapping[str, Any]  # as `pulumi stack export` prints it

UNKNOWN = (
    "not recorded"  # no configuration has this value, so no change counts as run during its time
)
CONFIG = "==> etcd.yml "
PROFILE_LINES = {  # what etcd.yml has if the profile applies
    "settings.snapshot_count": "\nsnapshot-count: 10000\n",
    "settings.watch_progress_notify_interval": "\nwatch-progress-notify-interval: 5000000000\n",
}


def doubtful_keys(history: History) -> list[str]:
    """The keys for which the history does not show whether the cluster has the value of its profile."""
    runs = running_values(history)
    if runs.get(PROFILE) != KUBERNETES:
        return []
    return [key for key in PROFILE_LINES if key not in runs]


def completed_history(history: History, resources: Sequence[Resource], now: datetime) -> History:
    """The history with the values that the members have instead of those of the profile."""
    installs = [one for one in resources if CONFIG in _command(one)]
    completed = dict(history)
    for key in doubtful_keys(history):
        if all(PROFILE_LINES[key] in _command(install) for install in installs):
            continue
        times = history.get(key, {})
        doubtful_since = max([*times, *history[PROFILE]])
        certain_since = max(doubtful_since, timestamp(_rolled_out(installs, resources) or now))
        earlier = times or {min(history[PROFILE]): profile_value(key, None)}
        completed[key] = {
            **earlier,
            doubtful_since: UNKNOWN,
            certain_since: profile_value(key, None),
        }
    return completed


def _command(resource: Resource) -> str:
    return str(resource.get("outputs", {}).get("create", ""))


def _rolled_out(installs: Sequence[Resource], resources: Sequence[Resource]) -> datetime | None:
    """When the last rollout ended; None unless it gave all members the files that are installed now."""
    for rollout in resources:
        is_complete = '"waiting": []' in str(rollout.get("outputs", {}).get("stdout"))
        if is_complete and "modified" in rollout and rollout["urn"].endswith("-rollout"):
            ended = datetime.fromisoformat(rollout["modified"])
            is_current = all(
                datetime.fromisoformat(install["modified"]) <= ended for install in installs
            )
            return ended if is_current else None
    return None
