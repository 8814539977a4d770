"""Applies one step of a plan.

Each change on a host is atomic, so the next run can continue an interrupted one.
"""

import secrets
from functools import partial

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.errors import ChangedError, NotHealthyError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.apply.accounts import apply_account_step
from etcd_cluster.apply.firewall import update_firewalls
from etcd_cluster.apply.leader import disarm_alarms, move_leader
from etcd_cluster.apply.maintenance import MaintenanceStep, apply_maintenance_step
from etcd_cluster.apply.members.identity import record_members
from etcd_cluster.apply.members.membership import apply_membership_step
from etcd_cluster.apply.restore import RestoreStep, apply_restore_step
from etcd_cluster.apply.rollout.downgrade import apply_downgrade_step
from etcd_cluster.apply.rollout.restart import record_restarts, restart_member
from etcd_cluster.apply.rollout.roll import roll_member
from etcd_cluster.apply.scripts import firewall_variables, start_and_wait_script, switch_script
from etcd_cluster.common.text_layout import with_period
from etcd_cluster.etcd.render import render_initial
from etcd_cluster.observe.packets import find_packet_losses
from etcd_cluster.observe.wait import wait_for_reachable, wait_healthy
from etcd_cluster.plan.accounts.steps import AccountStep, ChangePassword
from etcd_cluster.plan.adoption.steps import GiveBack, TakeOver, UpdatePeerUrls
from etcd_cluster.plan.client_hosts.steps import ClientStep
from etcd_cluster.plan.firewall import desired_firewall
from etcd_cluster.plan.restore.steps import FinishAbort, StartRestored
from etcd_cluster.plan.rollout.down_members import with_only_new_certificates
from etcd_cluster.plan.steps import (
    Bootstrap,
    CancelDowngrade,
    DisarmAlarms,
    Downgrade,
    EnableUnits,
    FinishVersionChange,
    MoveLeader,
    PromoteLearner,
    RecordMembers,
    RecordRestarts,
    RenewCertificates,
    RepairOwner,
    Restart,
    Roll,
    Start,
    StartLearner,
    Step,
    SwitchFileSet,
    UpdateFirewall,
    WaitHealthy,
)
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.packets import describe_losses, lower_mtu_action
from etcd_cluster.state.rebuilds import rebuild_mark


async def apply_step(
    step: Step, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    """Apply one step of a plan. Return the cluster's new state if the step observed it.

    Raise OperationError if the step fails.
    """
    # Change the owner only now: an etcd that runs as the previous owner would lose access.
    if starts_etcd(step):
        wrong_owners = [name for name in step.members if observation[name].has_wrong_owner]
        await run_on_hosts(hosts, wrong_owners, lambda _: Script("repair_owner"))
    if _is_adoption_step(step, observation):
        from etcd_cluster.apply.adoption import takeover as adoption  # noqa: PLC0415

        await adoption.apply_adoption_step(step, observation, desired, hosts)
        return None
    if isinstance(step, AccountStep):
        await _change_accounts(step, observation, desired, hosts)
        return None
    if isinstance(step, ClientStep):
        from etcd_cluster.apply.client_hosts import update as client_hosts  # noqa: PLC0415

        await client_hosts.apply_client_step(step, observation, desired, hosts)
        return None
    if isinstance(step, RestoreStep):
        return await apply_restore_step(step, observation, desired, hosts)
    if isinstance(step, MaintenanceStep):
        return await apply_maintenance_step(step, observation, desired, hosts)
    try:
        return await _apply_converge_step(step, observation, desired, hosts)
    except NotHealthyError as error:
        needs_peers = isinstance(step, RecordMembers | PromoteLearner | WaitHealthy)
        if needs_peers and not isinstance(error, ChangedError):
            await _raise_if_packets_are_lost(error, desired, hosts)
        raise


async def _change_accounts(
    step: AccountStep, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    if isinstance(step, ChangePassword) and step.updates:
        # Slow to import.
        from etcd_cluster.apply.client_hosts import passwords as client_hosts_passwords  # noqa: PLC0415

        await client_hosts_passwords.change_password(step, observation, desired, hosts)
    else:
        await apply_account_step(step, observation, desired, hosts)


def _is_adoption_step(step: Step, observation: Observation) -> bool:
    if isinstance(step, MoveLeader):
        return observation[step.members[0]].former is not None
    return isinstance(step, TakeOver | GiveBack | UpdatePeerUrls)


def starts_etcd(step: Step) -> bool:
    """Return whether the step starts or restarts etcd.service on its members."""
    if isinstance(step, Roll | RenewCertificates):
        return step.restarted
    return isinstance(
        step, Restart | Start | StartLearner | SwitchFileSet | StartRestored | FinishAbort
    )


async def _raise_if_packets_are_lost(
    error: NotHealthyError, desired: Desired, hosts: Hosts
) -> None:
    """Raise NotHealthyError about the MTU if large packets are lost between the members."""
    losses = await find_packet_losses(desired, hosts)
    if losses:
        problem = f"{with_period(error.heading)}\nBetween the hosts, {describe_losses(losses)}."
        lost = NotHealthyError(problem, fix_option(lower_mtu_action(losses), AGAIN))
        raise lost.with_outcome(error.outcome) from None


async def _apply_converge_step(  # noqa: C901, PLR0912
    step: Step, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    match step:
        case Bootstrap():
            await _bootstrap(step, observation, desired, hosts)
        case UpdateFirewall():
            await update_firewalls(step, observation, desired, hosts)
        case EnableUnits():
            await run_on_hosts(hosts, step.members, lambda name: _enable_script(observation[name]))
        case RepairOwner():
            await run_on_hosts(hosts, step.members, lambda _: Script("repair_owner"))
        case SwitchFileSet():
            await _switch_members(step, observation, desired, hosts)
        case RenewCertificates():
            await _renew_certificates(step, observation, desired, hosts)
        case Start():
            await _start_members(step, observation, desired, hosts)
        case RecordMembers():
            return await _check_and_record(step, observation, desired, hosts)
        case WaitHealthy():
            return await wait_healthy(desired, hosts, "step")
        case MoveLeader():
            leader, successor = step.members
            await move_leader(leader, successor, observation, desired, hosts)
        case Roll():
            return await roll_member(step, observation, desired, hosts)
        case RecordRestarts():
            return await record_restarts(step.members, observation, hosts)
        case Restart():
            return await restart_member(step.members[0], observation, desired, hosts)
        case DisarmAlarms():
            await disarm_alarms(observation, desired, hosts)
        case Downgrade() | CancelDowngrade() | FinishVersionChange():
            await apply_downgrade_step(step, observation, desired, hosts)
        case _:
            await apply_membership_step(step, observation, desired, hosts)
    return None


def _enable_script(host: ObservedHost) -> Script:
    return Script("enable_units", {"UNITS": " ".join(host.disabled)})


async def _bootstrap(
    step: Bootstrap, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    token = secrets.token_hex(16)
    if desired.token_prefix:
        token = f"{desired.token_prefix}-{token}"
    firewall = firewall_variables(desired_firewall(observation, desired))

    def script_for(name: str) -> Script:
        initial = render_initial(desired.voters, desired.member(name), state="new", token=token)
        variables = {"INITIAL": initial, **desired.target(name).file_set.variables, **firewall}
        return Script("bootstrap", {**variables, "REBUILD": rebuild_mark(desired, name)})

    await run_on_hosts(hosts, step.members, script_for)


async def _start_members(
    step: Start, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Start the members in parallel. In a new cluster, start the lowest peer URL first.

    At startup, a member of a new cluster queries its peers in the order of their URLs until one
    answers (`isMemberBootstrapped` in etcd). Each peer that is also still starting costs it one
    second. Starting the first peer ahead of the others avoids that delay.
    """
    names = sorted(step.members, key=lambda name: desired.member(name).peer_url)
    is_new_cluster = not observation.has_member_files
    if is_new_cluster:
        await hosts.run(names.pop(0), start_and_wait_script(desired))
    start = Script("start", {"WAIT": "yes" if is_new_cluster else ""})
    await run_on_hosts(hosts, names, lambda _: start)


async def _check_and_record(
    step: RecordMembers, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    if observation.identities:
        healthy = await wait_healthy(desired, hosts, "bootstrap")
    else:  # no client uses a new cluster yet, so the second check needs no pause
        healthy = await wait_healthy(
            desired, hosts, "bootstrap", stable_seconds=0, first=observation
        )
    return await record_members(step.members, healthy, desired, hosts)


async def _switch_members(
    step: SwitchFileSet, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    def script_for(name: str) -> Script:
        return switch_script(desired, name, restarted=observation[name].unit.is_started)

    await run_on_hosts(hosts, step.members, script_for)


async def _renew_certificates(
    step: RenewCertificates, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    renewed = with_only_new_certificates(observation, desired, step.members)

    def mark_script(name: str) -> Script:
        return Script("mark_last_good", {"REVISION": renewed.target(name).file_set.id})

    await run_on_hosts(
        hosts, step.members, partial(switch_script, renewed, restarted=step.restarted)
    )
    await wait_for_reachable(observation, renewed, hosts, "step")
    # Otherwise, a later rollback would return to the expired certificates.
    await run_on_hosts(hosts, step.members, mark_script)
