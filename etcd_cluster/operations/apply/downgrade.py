"""Does the steps that etcd does for all members at once: change the storage version, disarm alarms."""

from etcd_cluster.operations.errors import ChangedError
from etcd_cluster.operations.observe.wait import IssueFinder, wait_healthy
from etcd_cluster.operations.plan.downgrade import WITHOUT_DATA_VERSION, downgrade_target
from etcd_cluster.operations.plan.steps import (
    CancelDowngrade,
    DisarmAlarms,
    Downgrade,
    FinishVersionChange,
)
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import HealthIssue, health_issues
from etcd_cluster.operations.state.observed import Observation, minor_version

PART = 0.9  # part of the limit that etcdctl gets for a snapshot: so etcdctl reports the error before the limit ends


async def act(
    step: Downgrade | CancelDowngrade | FinishVersionChange | DisarmAlarms,
    seen: Observation,
    desired: Desired,
    hosts: Hosts,
) -> None:
    """Returns when etcd has done the step; an OperationError names the members that are not ready."""
    match step:
        case Downgrade():
            if downgrade_target(seen) != step.minor:
                await keep_snapshot(f"before-downgrade-to-{step.minor}", seen, desired, hosts)
                await request(f"validate {step.minor}", seen, desired, hosts)
                await request(f"enable {step.minor}", seen, desired, hosts)
            await wait_healthy(desired, hosts, "step", data_of(step.minor))
        case CancelDowngrade():
            await request("cancel", seen, desired, hosts)
        case DisarmAlarms():
            through = _leader(seen)
            await etcdctl.disarm_alarms(through, desired.member(through).loopback_client_url, hosts)
        case FinishVersionChange():
            await wait_healthy(desired, hosts, "step", complete(step.minor))


async def request(words: str, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    """Has etcd `validate`, `enable` or `cancel` a downgrade."""
    able = tuple(
        host for host in seen.hosts if host.status and host.status.minor not in WITHOUT_DATA_VERSION
    )
    through = _leader(seen.model_copy(update={"hosts": able}))  # etcdctl 3.5 has no `downgrade`
    await etcdctl.run_downgrade(through, desired.member(through).loopback_client_url, words, hosts)


async def keep_snapshot(name: str, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    """Keeps a verified snapshot on the leader's host, and prints its path."""
    leader = _leader(seen)
    status = seen[leader].status
    values = {
        "ENDPOINT": desired.member(leader).loopback_client_url,
        "NAME": f"{name}.db",
        "SIZE": str(status.db_size if status else 0),
        "SECONDS_EACH": str(int(PART * desired.limits.step)),
    }
    kept = await hosts.run(leader, Script("snapshot", values, parts=("checksum",)))
    print_progress(
        f"verified snapshot from {name.replace('-', ' ')} on the host of {leader}: {kept.strip()}"
    )


def data_of(version: str) -> IssueFinder:
    """No issue if the cluster is healthy and all members have the storage version `version`."""

    def judge(seen: Observation, desired: Desired) -> tuple[HealthIssue, ...]:
        known = [
            host
            for host in seen.hosts
            if host.status and host.status.minor not in WITHOUT_DATA_VERSION
        ]
        others = [
            host for host in known if host.status and minor_version(host.status.storage) != version
        ]
        return health_issues(seen, desired) or tuple(
            HealthIssue(member=host.name, words=f"its storage version is not {version} yet")
            for host in others
        )

    return judge


def complete(version: str) -> IssueFinder:
    """The same, and no downgrade is enabled."""

    def judge(seen: Observation, desired: Desired) -> tuple[HealthIssue, ...]:
        downgrading = [host for host in seen.hosts if host.status and host.status.downgrade]
        return data_of(version)(seen, desired) or tuple(
            HealthIssue(member=host.name, words="its downgrade is still enabled")
            for host in downgrading
        )

    return judge


def _leader(seen: Observation) -> str:
    able = [host for host in seen.hosts if host.status and host.entries is not None]
    if not able:
        raise ChangedError("no member has quorum any more")
    return next((host.name for host in able if host.is_leader), able[0].name)
