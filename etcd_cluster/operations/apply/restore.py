"""Does the steps of a restore. Each change on a host is complete or absent, so the same command finishes it."""

import json

from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.etcd.render import render_initial
from etcd_cluster.operations.apply.firewall import firewall_variables
from etcd_cluster.operations.apply.identity import record_member
from etcd_cluster.operations.apply.roll import switch_script
from etcd_cluster.operations.errors import ChangedError
from etcd_cluster.operations.observe.wait import wait_healthy
from etcd_cluster.operations.plan.firewall import restore_firewall
from etcd_cluster.operations.plan.restore.steps import (
    BeginAbort,
    BeginRestore,
    CheckRestored,
    FinishAbort,
    FinishRestore,
    PrepareRestore,
    ReplaceData,
    ReturnFormerData,
    StartRestored,
    SwitchRestored,
)
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.alarms import ALARM_PREFIX, reported_alarms
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import HealthIssue, health_issues
from etcd_cluster.operations.state.observed import Identity, Observation, ObservedHost

AbortStep = BeginAbort | ReturnFormerData | FinishAbort
RestoreStep = (
    PrepareRestore
    | BeginRestore
    | ReplaceData
    | SwitchRestored
    | StartRestored
    | CheckRestored
    | FinishRestore
    | AbortStep
)


async def act(
    step: RestoreStep, seen: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    """The observation after the step, if one was made."""
    match step:
        case PrepareRestore():
            await run_on_hosts(
                hosts,
                step.members,
                lambda name: _prepare(step, desired, name),
                desired.limits.whole,
            )
        case BeginRestore():
            closed = Script(
                "begin_restore",
                firewall_variables(restore_firewall(desired, closed=True)),
                parts=("firewall", "restore"),
            )
            await run_on_hosts(hosts, step.members, lambda _: closed)
        case ReplaceData():
            await run_on_hosts(hosts, step.members, lambda name: _replace(desired, seen[name]))
        case SwitchRestored():
            await run_on_hosts(hosts, step.members, lambda _: Script("stop"))
            await run_on_hosts(
                hosts, step.members, lambda name: switch_script(desired, name, restarted=False)
            )
        case StartRestored():
            for name in step.members:
                await hosts.run(name, start_and_wait(desired))
        case CheckRestored():
            return await _check(step, desired, hosts)
        case FinishRestore():
            await run_on_hosts(hosts, step.members, lambda _: Script("commit_restore"))
            await run_on_hosts(hosts, step.members, lambda _: _opening("finish_restore", desired))
        case _:
            await _abort(step, seen, desired, hosts)
    return None


async def _abort(step: AbortStep, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    records = {host.name: host.restore for host in seen.hosts if host.restore}
    token = {"TOKEN": records[step.members[0]].token}
    match step:
        case BeginAbort():
            await run_on_hosts(
                hosts, step.members, lambda _: Script("begin_abort", token, parts=("restore",))
            )
        case ReturnFormerData():
            await run_on_hosts(
                hosts,
                step.members,
                lambda _: Script("return_former_data", token, parts=("revision",)),
            )
        case FinishAbort():
            only_prepared = [name for name, record in records.items() if not record.begun]
            await run_on_hosts(hosts, only_prepared, lambda _: Script("abandon_restore"))
            await run_on_hosts(hosts, step.members, lambda _: _opening("finish_abort", desired))


def _opening(script: str, desired: Desired) -> Script:
    return Script(
        script,
        firewall_variables(restore_firewall(desired, closed=False)),
        parts=("firewall", "restore"),
    )


def start_and_wait(desired: Desired) -> Script:
    """The script that starts a member, and waits until it answers other members."""
    return Script("await_serving", {"METRICS": str(desired.metrics_port)}, parts=("start",))


def _prepare(step: PrepareRestore, desired: Desired, name: str) -> Script:
    member, snapshot = desired.member(name), step.snapshot
    members = initial_cluster(desired.voters)
    known = snapshot.model_dump(exclude={"again"}, exclude_defaults=True) | {"members": members}
    given = {
        "AUTH_SWITCH": str(snapshot.auth_switch),
        "SHA256": snapshot.origin.sha256,
        "TOKEN": snapshot.token,
        "NAME": name,
        "PEER_URL": member.peer_url,
        "MEMBERS": members,
        "BUMP": str(snapshot.bump),
        "RECORD": json.dumps(known),
    }
    return Script(
        "prepare_restore", given | desired.target(name).revision.variables, parts=("checksum",)
    )


def _replace(desired: Desired, host: ObservedHost) -> Script:
    known, revision = host.restore, desired.target(host.name).revision
    if known is None:
        raise ChangedError(f"{host.name}: the files of the restore are missing")
    identity = Identity(
        cluster_id=known.cluster_id,
        member_id=known.member_id,
        token=known.token,
        origin=known.origin,
    )
    block = render_initial(
        desired.voters, desired.member(host.name), state="existing", token=known.token
    )
    given = {"TOKEN": known.token, "INITIAL": block, "IDENTITY": json.dumps(identity.model_dump())}
    return Script("replace_data", given | revision.variables, parts=("revision",))


async def _check(step: CheckRestored, desired: Desired, hosts: Hosts) -> Observation:
    healthy = await wait_healthy(desired, hosts, "bootstrap", _besides_alarms)
    if any(host.status and reported_alarms(host.status) for host in healthy.hosts):
        # The alarms of the former cluster. etcd raises NOSPACE again at the next write if the database is too large.
        await etcdctl.disarm_alarms(
            step.members[0], desired.member(step.members[0]).loopback_client_url, hosts
        )
    recorded = {name: record_member(desired, healthy[name]) for name in step.members}
    await run_on_hosts(hosts, step.members, lambda name: recorded[name][0])
    return healthy.since(*(host for _, host in recorded.values()))


def _besides_alarms(seen: Observation, desired: Desired) -> tuple[HealthIssue, ...]:
    """The health issues, without alarms: they came with the snapshot."""
    return health_issues(seen.since(*(_without_alarms(host) for host in seen.hosts)), desired)


def _without_alarms(host: ObservedHost) -> ObservedHost:
    if host.status is None:
        return host
    errors = tuple(error for error in host.status.errors if ALARM_PREFIX not in error)
    return host.model_copy(update={"status": host.status.model_copy(update={"errors": errors})})
