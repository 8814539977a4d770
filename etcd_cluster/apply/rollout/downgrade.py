"""Applies the steps that change the storage version, which etcd does for all members at once."""

from functools import partial

from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.apply.leader import keep_snapshot, leader_among
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.rollout.downgrade import WITHOUT_DATA_VERSION, downgrade_target
from etcd_cluster.plan.steps import CancelDowngrade, Downgrade, FinishVersionChange
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation, ObservedHost

DowngradeStep = Downgrade | CancelDowngrade | FinishVersionChange


async def apply_downgrade_step(
    step: DowngradeStep, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Enable or cancel a downgrade, or wait until all members have the new storage version."""
    match step:
        case Downgrade():
            if downgrade_target(observation) != step.minor:
                await keep_snapshot(
                    f"before-downgrade-to-{step.minor}", observation, desired, hosts
                )
                await request_downgrade(f"validate {step.minor}", observation, desired, hosts)
                await request_downgrade(f"enable {step.minor}", observation, desired, hosts)
            await wait_healthy(desired, hosts, "step", partial(_storage_issues, step.minor))
        case CancelDowngrade():
            await request_downgrade("cancel", observation, desired, hosts)
        case FinishVersionChange():
            await wait_for_version(step.minor, desired, hosts)


async def request_downgrade(
    arguments: str, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Ask etcd to `validate`, `enable` or `cancel` a downgrade."""
    # etcdctl 3.5 has no `downgrade`.
    through = leader_among(observation[name] for name in _storage_versions(observation))
    endpoint = desired.member(through).loopback_client_url
    await etcdctl.run_downgrade(through, endpoint, arguments, hosts)


async def cancel_unreported_downgrade(through: ObservedHost, endpoint: str, hosts: Hosts) -> None:
    """Cancel etcd's downgrade mode, in case it is enabled, if the host `through` runs etcd 3.5.

    etcd 3.5 does not report that mode, so the planner can detect it only if a member runs 3.6.
    """
    if through.status and through.status.minor == "3.5":
        await hosts.run(through.name, Script("cancel_unreported_downgrade", {"ENDPOINT": endpoint}))


async def wait_for_version(minor: str, desired: Desired, hosts: Hosts) -> None:
    """Wait until all members are healthy at this storage version, with no downgrade enabled."""
    await wait_healthy(desired, hosts, "step", partial(_version_change_issues, minor))


def _storage_versions(observation: Observation) -> dict[str, str]:
    """Return the storage version, as "X.Y", of each answering member whose etcd reports one."""
    return {
        name: minor_version(status.storage)
        for name, status in observation.statuses.items()
        if status.minor not in WITHOUT_DATA_VERSION
    }


def _storage_issues(
    minor: str, observation: Observation, desired: Desired
) -> tuple[HealthIssue, ...]:
    return health_issues(observation, desired) or tuple(
        HealthIssue(member=name, message=f"its storage version is not {minor} yet")
        for name, version in _storage_versions(observation).items()
        if version != minor
    )


def _version_change_issues(
    minor: str, observation: Observation, desired: Desired
) -> tuple[HealthIssue, ...]:
    return _storage_issues(minor, observation, desired) or tuple(
        HealthIssue(member=name, message="its downgrade is still enabled")
        for name, status in observation.statuses.items()
        if status.downgrade
    )
