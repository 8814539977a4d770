"""Applies the steps of a restore.

Each change on a host is atomic, so the same command can finish an interrupted restore.
"""

import json
from functools import partial

from etcd_cluster.advice.errors import ChangedError
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.apply.members.identity import record_members
from etcd_cluster.apply.scripts import firewall_variables, start_and_wait_script, switch_script
from etcd_cluster.apply.stale_locks import delete_stale_locks
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.etcd.render import render_initial
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.firewall import restore_firewall
from etcd_cluster.plan.restore.steps import (
    BeginAbort,
    BeginRestore,
    CheckRestored,
    Fence,
    FinishAbort,
    FinishRestore,
    PrepareRestore,
    ReplaceData,
    ReturnPreviousData,
    StartRestored,
    SwitchRestored,
)
from etcd_cluster.plan.restore.unfinished import begun_restore, is_committed, original_members
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.alarms import cluster_alarms, is_alarm
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Identity, Observation, ObservedHost
from etcd_cluster.state.rebuilds import rebuild_mark

AbortStep = BeginAbort | ReturnPreviousData | FinishAbort
RestoreStep = (
    PrepareRestore
    | Fence
    | BeginRestore
    | ReplaceData
    | SwitchRestored
    | StartRestored
    | CheckRestored
    | FinishRestore
    | AbortStep
)


async def apply_restore_step(
    step: RestoreStep, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    """Apply a restore step. Return the cluster's new state if the step observed it."""
    names = step.members
    match step:
        case PrepareRestore():
            prepare = partial(_prepare_script, step, desired)
            await run_on_hosts(hosts, names, prepare, desired.limits.whole)
        case Fence():
            await run_on_hosts(hosts, names, lambda _: Script("fence"))
        case BeginRestore():
            begin = _firewall_script("begin_restore", desired, closed=True)
            await run_on_hosts(hosts, names, lambda _: begin)
        case ReplaceData():
            await run_on_hosts(
                hosts, names, lambda name: _replace_script(desired, observation[name])
            )
        case SwitchRestored():
            await run_on_hosts(hosts, names, lambda _: Script("stop"))
            await run_on_hosts(hosts, names, partial(switch_script, desired, restarted=False))
        case StartRestored():
            for name in names:
                await hosts.run(name, start_and_wait_script(desired))
        case CheckRestored():
            return await _check_and_record(names, desired, hosts)
        case FinishRestore():
            await _end_locks(observation, desired, hosts)
            await run_on_hosts(hosts, names, lambda _: Script("commit_restore"))
            await run_on_hosts(hosts, names, partial(_finish_script, observation, desired))
        case _:
            await _apply_abort_step(step, observation, desired, hosts)
    return None


async def _end_locks(observation: Observation, desired: Desired, hosts: Hosts) -> None:
    """Delete the stale lock and leader keys that a restored snapshot brought back into etcd.

    Do nothing once the restore has started to open the client ports, because clients may have
    created new keys of these kinds since then.
    """
    record = begun_restore(observation)
    if record is None or is_committed(observation) or not record.clients.may_have_locks:
        return
    name = desired.names[0]
    endpoint = desired.member(name).loopback_client_url
    await delete_stale_locks(name, endpoint, record.clients, hosts, desired.limits.whole)


async def _apply_abort_step(
    step: AbortStep, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    records = {host.name: host.restore for host in observation.hosts if host.restore}
    variables = {"TOKEN": records[step.members[0]].token}
    match step:
        case BeginAbort():
            script = Script("begin_abort", variables)
        case ReturnPreviousData():
            script = Script("return_previous_data", variables)
        case FinishAbort():
            only_prepared = [name for name, record in records.items() if not record.begun]
            await run_on_hosts(hosts, only_prepared, lambda _: Script("abandon_restore"))
            script = _firewall_script("finish_abort", desired, closed=False)
    await run_on_hosts(hosts, step.members, lambda _: script)


def _firewall_script(name: str, desired: Desired, *, closed: bool) -> Script:
    """Return the script `name`, with firewall rules that block clients if `closed` is set."""
    variables = firewall_variables(restore_firewall(desired, closed=closed))
    return Script(name, variables)


def _finish_script(observation: Observation, desired: Desired, name: str) -> Script:
    """Return the script that opens the client port, and records which members were left out."""
    variables = firewall_variables(restore_firewall(desired, closed=False))
    identity, record = observation[name].identity, observation[name].restore
    if identity and record and identity.origin and identity.token == record.token:
        lost = original_members(record).difference(desired.names).union(identity.origin.lost)
        origin = copy_with(identity.origin, lost=tuple(sorted(lost)))
        variables["IDENTITY"] = json.dumps(copy_with(identity, origin=origin).model_dump())
    return Script("finish_restore", {**variables, "REBUILD": rebuild_mark(desired, name)})


def _prepare_script(step: PrepareRestore, desired: Desired, name: str) -> Script:
    snapshot = step.snapshot
    members = initial_cluster(desired.voters)
    record = snapshot.model_dump(exclude={"again"}, exclude_defaults=True)
    record["members"] = members
    variables = {
        "AUTH_SWITCH": str(snapshot.auth_switch),
        "SHA256": snapshot.origin.sha256,
        "TOKEN": snapshot.token,
        "NAME": name,
        "PEER_URL": desired.member(name).peer_url,
        "MEMBERS": members,
        "BUMP": str(snapshot.bump),
        "RECORD": json.dumps(record),
        **desired.target(name).file_set.variables,
    }
    return Script("prepare_restore", variables)


def _replace_script(desired: Desired, host: ObservedHost) -> Script:
    record = host.restore
    if record is None:
        raise ChangedError(f"{host.name}: the files of the restore are missing")
    identity = Identity(
        cluster_id=record.cluster_id,
        member_id=record.member_id,
        token=record.token,
        origin=record.origin,
    )
    member = desired.member(host.name)
    variables = {
        "TOKEN": record.token,
        "INITIAL": render_initial(desired.voters, member, state="existing", token=record.token),
        "IDENTITY": json.dumps(identity.model_dump()),
        **desired.target(host.name).file_set.variables,
    }
    return Script("replace_data", variables)


async def _check_and_record(names: tuple[str, ...], desired: Desired, hosts: Hosts) -> Observation:
    healthy = await wait_healthy(desired, hosts, "bootstrap", _issues_besides_alarms)
    if cluster_alarms(healthy):
        # If the database is too large, etcd raises NOSPACE again at the next write.
        await etcdctl.disarm_alarms(names[0], desired.member(names[0]).loopback_client_url, hosts)
    return await record_members(names, healthy, desired, hosts)


def _issues_besides_alarms(observation: Observation, desired: Desired) -> tuple[HealthIssue, ...]:
    """Return the health issues of a restored cluster, ignoring alarms from its snapshot."""
    return health_issues(observation.with_hosts(*map(_without_alarms, observation.hosts)), desired)


def _without_alarms(host: ObservedHost) -> ObservedHost:
    if host.status is None:
        return host
    errors = tuple(error for error in host.status.errors if not is_alarm(error))
    status = copy_with(host.status, errors=errors)
    return copy_with(host, status=status)
