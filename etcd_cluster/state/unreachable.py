"""Builds the fixes for unreachable hosts. Pure."""

from collections.abc import Collection, Iterable

from etcd_cluster.advice.actions import (
    AGAIN,
    REFRESH,
    UP,
    UP_WITHOUT_PREVIEW,
    BringBack,
    ByHand,
    RaiseKey,
    ReplaceHosts,
    SwitchOff,
    WriteHostKey,
    rebuild_action,
)
from etcd_cluster.advice.fixes import Action, Fix, FixOption, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_fixes import add_again_action
from etcd_cluster.state.mixups import mixup_fix
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.vms import VmState

SEE_WITH_SSH = "This command shows each stage of the connection"
# For a cluster whose keys are arguments in a program.
RECORD_LOGIN = fix_option(
    UP_WITHOUT_PREVIEW,
    AGAIN,
    when="the program has newer SSH credentials than the last run had",
    note="Without quorum, Pulumi records the credentials and then refuses to continue.",
)


def unreachable_fix(
    observation: Observation, desired: Desired, names: Collection[str] = (), *, again: bool = True
) -> Fix:
    """Return how to bring back or replace the named unreachable hosts, by default all of them."""
    away = sorted(names or observation.why_unreachable)
    if any(host.name in away for host in observation.mixed_up):
        return mixup_fix(host.name for host in observation.mixed_up)
    bring_back = bring_back_option(observation, desired, away, again=again)
    vms = _vm_states(observation, away)
    fix_options = (bring_back, *(one for vm in vms.values() for one in vm.alternatives))
    # Only a cluster with quorum can replace a host.
    replaceable = [name for name in away if name not in vms and observation.has_quorum]
    slow = observation.slow_hosts.intersection(away)
    return (*fix_options, *options_if_still_away(observation, desired, slow.union(replaceable)))


def _vm_states(observation: Observation, names: Collection[str]) -> dict[str, VmState]:
    return {name: vm for name in names if (vm := observation.unreachable_host(name).vm)}


def bring_back_option(
    observation: Observation, desired: Desired, names: Collection[str] = (), *, again: bool = True
) -> FixOption:
    """Return the procedure that brings back the named unreachable hosts, by default all."""
    away = sorted(names or observation.why_unreachable)
    existing = _on_existing_hosts(desired, away)
    reinstalled = [name for name in existing if observation.has_other_host_key(name)]
    vms = {name: vm for name, vm in _vm_states(observation, away).items() if not vm.alternatives}
    slow = tuple(name for name in away if name in observation.slow_hosts)
    silent = tuple(name for name in away if name not in {*reinstalled, *vms, *slow})
    actions: list[Action] = [
        *dict.fromkeys(one for vm in vms.values() for one in vm.shared_actions)
    ]
    actions += [one for vm in vms.values() for one in vm.actions]
    if silent:
        actions.append(BringBack(members=silent))
    if slow:
        text = f"on {', '.join(slow)}, remove the cause of the delay"
        actions.append(ByHand(task="speed_up_host", text=text, members=slow))
    if unconfigured := set(reinstalled).intersection(desired.unconfigured):
        actions.append(add_again_action(unconfigured, desired))  # needed to configure their keys
    if reinstalled:
        # Commands use the recorded keys, so a new key needs `pulumi up`.
        actions += [WriteHostKey(member=name) for name in reinstalled]
        return fix_option(*actions, UP, when=f"you have reinstalled {', '.join(reinstalled)}")
    if any(vm.is_undefined for vm in vms.values()):
        note = "The refresh shows Pulumi that the domain is gone, so that it creates a new one."
        return fix_option(*actions, REFRESH, UP, note=note)
    if again:
        actions.append(AGAIN)
    targets = (one for one in (*desired.members, *desired.departed) if one.name in (*silent, *slow))
    check = next((one.host.check_command for one in targets), "")
    return fix_option(*actions, note=check and with_commands(SEE_WITH_SSH, check))


def options_if_still_away(
    observation: Observation, desired: Desired, names: Collection[str]
) -> Fix:
    """Return alternatives to `bring_back_option`: wait longer for slow hosts, replace others.

    A host whose member may be running is not lost, so it has no alternative.
    """
    lost = [host.name for host in map(observation.unreachable_host, names) if _may_be_lost(host)]
    replace = _replace_lost_fix(observation, desired, lost) if lost else ()
    if observation.slow_hosts.isdisjoint(names):
        return replace
    longer = RaiseKey(key=("limits", "observe"), value=f"{3 * desired.limits.observe:.0f}s")
    return (fix_option(longer, UP, when="the delay remains"), *replace)


def _may_be_lost(host: Unreachable) -> bool:
    """Return whether the evidence allows a loss: its member is down, or nothing answers."""
    return not (host.has_login or host.may_be_running)


def has_only_lost_hosts(observation: Observation) -> bool:
    """Return whether advice may give up all unreachable hosts."""
    return all(map(_may_be_lost, observation.unreachable))


def switch_off_actions(observation: Observation, names: Iterable[str]) -> tuple[Action, ...]:
    """Return the step that makes sure that the members on these unreachable hosts are down."""
    hosts = map(observation.unreachable_host, names)
    unproven = tuple(sorted(host.name for host in hosts if host.vote != "down"))
    return (SwitchOff(members=unproven),) if unproven else ()


def _replace_lost_fix(observation: Observation, desired: Desired, away: Collection[str]) -> Fix:
    existing = _on_existing_hosts(desired, away)
    actions = list(switch_off_actions(observation, away))
    if existing:
        actions.append(ReplaceHosts(members=existing))
    if len(existing) < len(away):
        actions.append(REFRESH)  # only this shows Pulumi that a VM is gone
    hosts_are = "the host is" if len(away) == 1 else "the hosts are"
    return (fix_option(*actions, UP, when=f"{hosts_are} lost for good"),)


def replace_broken_fix(desired: Desired, names: Collection[str]) -> Fix:
    """Return the option that gives these members other hosts or, on VMs, new root volumes."""
    existing = _on_existing_hosts(desired, names)
    actions: list[Action] = [rebuild_action(name) for name in sorted(set(names) - set(existing))]
    if existing:
        actions.append(ReplaceHosts(members=existing))
    return (fix_option(*actions, UP, when="the disk cannot be repaired"),)


def fix_before_new_cluster(observation: Observation, desired: Desired) -> Fix:
    """Return how to recover or replace unreachable hosts before a new cluster is bootstrapped.

    An unreachable host blocks the bootstrap, and may have the newest data. Only user-provided hosts
    count, not the VMs that this stack creates. Return () if none of them is unreachable.
    """
    away = _on_existing_hosts(desired, observation.why_unreachable)
    if not away:
        return ()
    note = (
        "When every host answers, the refusal lists the steps that keep the data. "
        "Do not stop etcd before that."
    )
    bring_back = copy_with(bring_back_option(observation, desired, away), note=note)
    return (bring_back, *options_if_still_away(observation, desired, away))


def _on_existing_hosts(desired: Desired, names: Collection[str]) -> tuple[str, ...]:
    """Return the named members that run on user-provided machines, not on VMs of this stack."""
    existing = {target.name for target in desired.members if not target.data_volume}
    return tuple(sorted(existing.intersection(names)))
