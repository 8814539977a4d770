"""Refuses a restore while hosts lack files that only `pulumi up` installs. Pure."""

from collections.abc import Iterable

from etcd_cluster.advice.actions import AGAIN, UP_WITHOUT_PREVIEW
from etcd_cluster.advice.fixes import Action, FixOption, fix_option
from etcd_cluster.plan.adoption.refusals import refuse_restore_on_new_hosts
from etcd_cluster.plan.installation import refuse_missing_files
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.inventory import SET_PROBE
from etcd_cluster.state.member_fixes import add_again_action
from etcd_cluster.state.observed import Observation


def refuse_restore_without_files(
    observation: Observation, desired: Desired, names: Iterable[str]
) -> Refusal | None:
    """Return a refusal if one of these hosts lacks files to start its member after a restore."""
    names = list(names)
    if on_new_hosts := refuse_restore_on_new_hosts(observation, desired, names):
        return on_new_hosts
    lacking = [name for name in names if observation[name].missing]
    if observation.has_quorum:
        return refuse_missing_files(observation, lacking)
    actions: list[Action] = []
    if unconfigured := set(lacking).intersection(desired.unconfigured):
        actions.append(add_again_action(unconfigured, desired))
    return refuse_missing_files(observation, lacking, (upload_option(SET_PROBE, *actions),))


def upload_option(*changes: Action) -> FixOption:
    """Return the fix option: apply `changes`, install files with `pulumi up`, then retry."""
    note = "Without quorum, Pulumi uploads the files and then refuses to continue."
    return fix_option(*changes, UP_WITHOUT_PREVIEW, AGAIN, note=note)
