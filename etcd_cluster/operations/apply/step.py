"""Does one step. Each change on a host is complete or absent, so the next run can continue an interrupted one."""

import secrets

from etcd_cluster.etcd.render import render_initial
from etcd_cluster.operations.apply import downgrade, maintenance, membership, restore
from etcd_cluster.operations.apply.firewall import firewall_variables
from etcd_cluster.operations.apply.identity import record_member
from etcd_cluster.operations.apply.roll import roll_member, switch_script
from etcd_cluster.operations.errors import ChangedError, NotHealthyError
from etcd_cluster.operations.observe.packets import find_packet_losses
from etcd_cluster.operations.observe.wait import wait_healthy
from etcd_cluster.operations.plan.firewall import desired_firewall
from etcd_cluster.operations.plan.restore.steps import FinishAbort, StartRestored
from etcd_cluster.operations.plan.steps import (
    Bootstrap,
    CancelDowngrade,
    DisarmAlarms,
    Downgrade,
    FinishVersionChange,
    MoveLeader,
    PromoteLearner,
    RecordMembers,
    RenewCertificates,
    Roll,
    Start,
    StartLearner,
    Step,
    SwitchRevision,
    UpdateFirewall,
    WaitHealthy,
)
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, way
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.packets import describe_losses, lower_mtu_action


async def apply_step(
    step: Step, seen: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    """The observation after the step, if one was made; an OperationError has the reason if the step cannot be done."""
    if _starts_etcd(
        step
    ):  # not earlier: an etcd that runs as the former owner would lose access to its data
        broken = [name for name in step.members if seen[name].has_wrong_owner]
        await run_on_hosts(hosts, broken, lambda _: Script("repair_owner"))
    if isinstance(step, restore.RestoreStep):
        return await restore.act(step, seen, desired, hosts)
    if isinstance(step, maintenance.MaintenanceStep):
        return await maintenance.act(step, seen, desired, hosts)
    try:
        return await _act(step, seen, desired, hosts)
    except NotHealthyError as error:
        needs_peers = isinstance(step, RecordMembers | PromoteLearner | WaitHealthy)
        if (
            needs_peers
            and not isinstance(error, ChangedError)
            and (lost := await find_packet_losses(desired, hosts))
        ):
            heading = error.problem.partition("\n")[0].rstrip(".:")
            raise NotHealthyError(
                f"{heading}.\nBetween the hosts, {describe_losses(lost)}.",
                way(lower_mtu_action(lost), AGAIN),
            ) from None
        raise


def _starts_etcd(step: Step) -> bool:
    if isinstance(step, Roll):
        return step.restarted
    return isinstance(step, Start | StartLearner | SwitchRevision | StartRestored | FinishAbort)


async def _act(step: Step, seen: Observation, desired: Desired, hosts: Hosts) -> Observation | None:
    match step:
        case Bootstrap():
            token = "-".join(filter(None, [desired.token_prefix, secrets.token_hex(16)]))
            firewall = firewall_variables(desired_firewall(seen, desired))
            await run_on_hosts(
                hosts, step.members, lambda name: _bootstrap(desired, name, token, firewall)
            )
        case UpdateFirewall():
            update = Script(
                "update_firewall",
                firewall_variables(desired_firewall(seen, desired)),
                parts=("firewall",),
            )
            await run_on_hosts(hosts, step.members, lambda _: update)
        case SwitchRevision() | RenewCertificates():
            return await _switch_all(step, seen, desired, hosts)
        case Start():
            await _start(step, seen, desired, hosts)
        case RecordMembers():
            return await _record(step, seen, desired, hosts)
        case WaitHealthy():
            return await wait_healthy(desired, hosts, "step")
        case MoveLeader():
            await _move_leader(step, seen, desired, hosts)
        case Roll():
            return await roll_member(step, seen, desired, hosts)
        case Downgrade() | CancelDowngrade() | FinishVersionChange() | DisarmAlarms():
            await downgrade.act(step, seen, desired, hosts)
        case _:
            await membership.act(step, seen, desired, hosts)
    return None


def _bootstrap(desired: Desired, name: str, token: str, firewall: dict[str, str]) -> Script:
    block = render_initial(desired.voters, desired.member(name), state="new", token=token)
    values = {"INITIAL": block, **desired.target(name).revision.variables, **firewall}
    return Script("bootstrap", values, parts=("firewall", "revision"))


async def _start(step: Start, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    """Starts all members at the same time, but in a new cluster the one with the first peer URL before the others.

    A member of a new cluster asks its peers in the order of their URLs until one answers, and waits a second for each
    peer that does the same at that moment (`isMemberBootstrapped` in etcd).
    """
    names = sorted(step.members, key=lambda name: desired.member(name).peer_url)
    new = not any(host.has_member_files for host in seen.hosts)
    if new:
        await hosts.run(names.pop(0), restore.start_and_wait(desired))
    await run_on_hosts(hosts, names, lambda _: Script("start", {"WAIT": "yes" if new else ""}))


async def _record(
    step: RecordMembers, seen: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    if any(host.identity for host in seen.hosts):
        healthy = await wait_healthy(desired, hosts, "bootstrap")
    else:  # no client uses a new cluster yet, so the second check needs no pause
        healthy = await wait_healthy(desired, hosts, "bootstrap", stable_seconds=0, first=seen)
    recorded = {name: record_member(desired, healthy[name]) for name in step.members}
    await run_on_hosts(hosts, step.members, lambda name: recorded[name][0])
    return healthy.since(*(host for _, host in recorded.values()))


async def _switch_all(
    step: SwitchRevision | RenewCertificates, seen: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    restarts = isinstance(step, SwitchRevision)
    await run_on_hosts(
        hosts,
        step.members,
        lambda name: switch_script(desired, name, restarted=restarts and seen[name].unit.started),
    )
    return None if restarts else await wait_healthy(desired, hosts, "step")


async def _move_leader(step: MoveLeader, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    leader, new_leader = step.members
    target = seen[new_leader].status
    if target is None:
        raise ChangedError(
            f"{new_leader} does not answer any more, so {leader} is still the leader"
        )
    await etcdctl.move_leader(
        leader, desired.member(leader).loopback_client_url, target.member_id, hosts
    )
