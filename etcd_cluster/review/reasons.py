"""Adds a reason to each step of a preview: an edited key, a renewal, a repair or a new version.

The planner only compares the hosts with the desired state. It does not know why that has changed.
"""

from collections.abc import Sequence

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.namespace import Place
from etcd_cluster.etcd.effects import Effect
from etcd_cluster.plan import steps
from etcd_cluster.plan.accounts.steps import AccountStep, ChangeUser
from etcd_cluster.review.changes import Changes
from etcd_cluster.state.desired import Desired
from etcd_cluster.version import VERSION

MOST_KEYS = 2  # in one reason
REPAIR = "a repair, or an unfinished change"
NEW_VERSION = "this version of the program"
FIREWALL_KEYS = (("client_networks",), ("metrics_networks",), ("open_firewall",), ("ports",))
FILE_SET_KEYS = (
    ("release", "version"),
    ("settings",),
    ("ports",),
    ("certificates", "authority", "generation"),
    ("certificates", "authority", "validity"),
    ("certificates", "leaf"),
    ("certificates", "names"),
    ("authentication",),
    ("adopted_certificates",),
)
GATEWAY = ("clients", "*", "gateway")
MACHINE_KEYS = (("image",), ("machine",), ("hypervisors",))


def with_reason(changes: Changes, desired: Desired, step: steps.Step) -> steps.Step:
    """Return the plan step with its cause, such as an edited configuration key, as its reason."""
    if changes.is_first_run or (step.reason and not isinstance(step, steps.UpdateFirewall)):
        return step
    cause = _cause(step, changes, desired)
    return copy_with(step, reason=f"because of {cause}") if cause else step


def _cause(step: steps.Step, changes: Changes, desired: Desired) -> str:
    """Return why a step is planned, such as an edited configuration key, or "" for no remark."""
    own_keys: list[Place] = [("members", name) for name in step.members]
    keys, otherwise = [], ""
    match step:
        case steps.Roll():
            return _cause_of_file_set(step.members[0], changes, desired)
        case steps.MoveLeader():
            otherwise = f"the next step on {step.members[0]}"
        case steps.UpdateFirewall():
            keys = changes.keys_below(*FIREWALL_KEYS) + _membership_keys(changes)
        case steps.AddLearner():
            keys, otherwise = changes.keys_below(*own_keys), REPAIR
        case steps.ReplaceMember():
            keys, otherwise = changes.keys_below(*own_keys, *MACHINE_KEYS), "another machine"
        case steps.Downgrade():
            otherwise = "release.downgrade"
        case steps.EnableUnits() | steps.RepairOwner():
            otherwise = "a manual change"
        case AccountStep():
            user = [("clients", step.user)] if isinstance(step, ChangeUser) else []
            keys = changes.keys_below(*user) or changes.keys_below(("authentication",))
            otherwise = REPAIR
    return _keys_text(keys) or otherwise


def _membership_keys(changes: Changes) -> list[str]:
    entries = [edit.key for edit in changes.edits if edit.place[:-1] == ("members",)]
    return entries + changes.keys_below(("members", "*", "address"))


def _cause_of_file_set(name: str, changes: Changes, desired: Desired) -> str:
    own_keys = [("members", name, key) for key in ("names", "endpoint_name", "address")]
    keys = changes.keys_below(*FILE_SET_KEYS, *own_keys) or changes.keys_below(("release",))
    keys = keys or [edit.key for edit in changes.edits if edit.is_below(GATEWAY)]
    before, after = changes.file_sets.get(name, {}), desired.target(name).file_set
    is_new_version = changes.previous_version != VERSION
    has_restart_key = any(Effect.RESTART in edit.marks(Effect) for edit in changes.edits)
    if is_new_version and before.get("restart") != after.restart and not has_restart_key:
        keys = []  # they change the file set, but do not explain the restart
    if keys:
        return _keys_text(keys)
    if not before or before == after.model_dump():
        return REPAIR
    if changes.rotation:
        return "the rotation"
    if is_new_version:
        return NEW_VERSION if changes.is_whole else f"{NEW_VERSION}, or a key that is not compared"
    if before.get("credentials") != after.credentials:
        return "certificates that are due for renewal"
    return REPAIR


def _keys_text(keys: Sequence[str]) -> str:
    if len(keys) > MOST_KEYS:
        return f"{keys[0]} and {len(keys) - 1} other keys"
    return " and ".join(keys)
