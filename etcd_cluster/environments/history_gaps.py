"""Fills in the settings that version 0.2.0 did not record in a history. Pure.

That version did not record a setting that had etcd's default, even if the profile had another
value. So its history is the same for the 5s of the profile `kubernetes` and for a configured 10m.
The state of the stack shows which it is: the command that installs a member has its etcd.yml.
"""

from datetime import datetime

from etcd_cluster.config.profile import KUBERNETES
from etcd_cluster.environments.history import History, running_values, timestamp
from etcd_cluster.environments.profiles import profile_value
from etcd_cluster.environments.values import PROFILE
from etcd_cluster.state.recorded import ROLLOUT, RecordedResource, Resources, RolloutOutput

# Matches no configured value, so its period counts for no promotion.
UNKNOWN = "not recorded"
CONFIG_MARK = "==> etcd.yml "
PROFILE_LINES = {  # what etcd.yml has if the profile applies
    "settings.snapshot_count": "\nsnapshot-count: 10000\n",
    "settings.watch_progress_notify_interval": "\nwatch-progress-notify-interval: 5000000000\n",
}


def doubtful_keys(history: History) -> list[str]:
    """Return the `kubernetes` profile's settings that a stack's history has no explicit value for.

    Version 0.2.0 of this tool did not record these settings. The list is empty unless the stack
    uses that profile.
    """
    running = running_values(history)
    if running.get(PROFILE) != KUBERNETES:
        return []
    return [key for key in PROFILE_LINES if key not in running]


def completed_history(history: History, resources: Resources, now: datetime) -> History:
    """Return a stack's settings history, adding the values that version 0.2.0 did not record.

    A value is added only if the etcd.yml in `resources` differs from the `kubernetes` profile.
    """
    installs = [resource for resource in resources if CONFIG_MARK in _text_with_settings(resource)]
    completed = dict(history)
    for key in doubtful_keys(history):
        if all(PROFILE_LINES[key] in _text_with_settings(install) for install in installs):
            continue
        times = history.get(key, {})
        default = profile_value(key, None)
        rollout_end = _rollout_end(installs, resources) or now
        doubtful_since = max([*times, *history[PROFILE]])
        certain_since = max(doubtful_since, timestamp(rollout_end))
        earlier = times or {min(history[PROFILE]): default}
        completed[key] = {**earlier, doubtful_since: UNKNOWN, certain_since: default}
    return completed


def _text_with_settings(resource: RecordedResource) -> str:
    """Return the text in this Pulumi resource that may contain a member's etcd.yml.

    Normally, that is the command that installed the file. If the first run after an upgrade of this
    tool failed, the file is instead an input of the member's component resource.
    """
    if shown := resource.inputs.get("etcd.yml"):
        return f"{CONFIG_MARK}\n{shown}"
    return str(resource.outputs.get("create", ""))


def _rollout_end(installs: Resources, resources: Resources) -> datetime | None:
    """Return when the rollout recorded in `resources` finished updating all members.

    Return None if there is no complete rollout, or if one of `installs` was modified after it.
    """
    rollout = next(filter(_is_complete_rollout, resources), None)
    if rollout is None:
        return None
    end = _modified_at(rollout)
    if any(_modified_at(install) > end for install in installs):
        return None
    return end


def _is_complete_rollout(resource: RecordedResource) -> bool:
    if not (resource.is_command(ROLLOUT) and resource.modified):
        return False
    waiting = RolloutOutput.parse(resource.stdout).waiting
    return waiting is not None and not waiting


def _modified_at(resource: RecordedResource) -> datetime:
    return datetime.fromisoformat(resource.modified)
