"""Checks the running cluster from within the Pulumi program."""

import asyncio
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

import pulumi

from etcd_cluster.components.cluster.preview import UNKNOWN
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.plan.ownership import refuse_hosts
from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.plan.preview import Preview, preview
from etcd_cluster.operations.plan.steps import Pause, Refusal
from etcd_cluster.operations.plan.summary import NOTHING_TO_CHANGE, describe_cluster, warnings
from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.state.desired import Desired, DesiredLimits
from etcd_cluster.operations.state.fixes import AGAIN, ByHand, Fix, way
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import bring_back_way

SECONDS = 10  # that this check may add to a run


@dataclass(frozen=True, kw_only=True)
class ProbeResult:
    """The state that the hosts report, and the desired state."""

    desired: Desired  # without `known_cluster`, which `report` adds
    recreated: frozenset[str]  # members whose machines this run creates
    observation: Observation


def _holds_unknown(value: object) -> bool:
    return value == UNKNOWN or (
        isinstance(value, dict) and any(map(_holds_unknown, value.values()))
    )


async def probe_hosts(output: pulumi.Output[dict[str, Any]]) -> ProbeResult | None:
    """The report of the hosts, for a Desired with UNKNOWN values; None if no host exists yet, or after a warning."""
    known = await output.future() or {}
    members = known.get("members", ())
    recreated = {
        one["name"]
        for one in members
        if _holds_unknown(one["host"]) or _holds_unknown(one["host_identity"])
    }
    existing = [one for one in members if not _holds_unknown(one["host"])]
    if not existing:
        return None
    desired = Desired.model_validate(known)
    try:
        async with asyncio.timeout(SECONDS):
            seen = await observe_now(Desired.model_validate({**known, "members": existing}))
    except TimeoutError:
        pulumi.log.warn(
            f"{desired.cluster} was not checked: not every host answered within {SECONDS} s"
        )
        return None
    except OperationError as error:
        pulumi.log.warn(f"{desired.cluster} was not checked: {error}")
        return None
    if not seen.hosts and not recreated:  # so nothing shows whether there is a cluster
        pulumi.log.warn(
            problem_with_fix(
                f"{desired.cluster} was not checked: {seen.unreachable_text}",
                _connect(seen, desired),
            )
        )
        return None
    return ProbeResult(desired=desired, recreated=frozenset(recreated), observation=seen)


def _connect(seen: Observation, desired: Desired) -> Fix:
    """Only a host that answers can refuse a login."""
    if any(host.refused for host in seen.unreachable):
        return (
            way(
                ByHand(
                    task="repair_login", words="make sure that this machine can log in to the hosts"
                ),
                AGAIN,
            ),
        )
    address = ByHand(task="set_ssh_address", words="set `ssh_address` or `jump`")
    existing = any(not target.data_volume for target in desired.members)
    other = (way(address, AGAIN, when="SSH uses another address than etcd"),) if existing else ()
    return (bring_back_way(seen, desired), *other)


def print_warnings(seen: ProbeResult) -> None:
    """Prints what needs attention, but changes no plan."""
    for warning in warnings(seen.observation, seen.desired):
        pulumi.log.warn(warning)


async def issues_of_stack(stack: str) -> tuple[list[str], str]:
    """The health issues of another stack's members, and why they were not checked, if no host can be reached."""
    try:
        desired, seen = await _observe_stack(stack)
    except OperationError as error:
        return [], str(error)
    if not seen.hosts:
        return [], seen.unreachable_text
    return [
        f"{issue.headline}; repair this member, then run the command again"
        for issue in health_issues(seen, desired)
    ], ""


async def cluster_ids(stack: str) -> tuple[str, ...]:
    """The IDs of the clusters on the hosts of the stack's last run; none if these hosts cannot be checked."""
    try:
        _, seen = await _observe_stack(stack)
    except OperationError:
        return ()
    return seen.cluster_ids


async def _observe_stack(stack: str) -> tuple[Desired, Observation]:
    """The desired state of the stack's last run, and what its hosts report now."""
    desired = await asyncio.to_thread(export.read_desired, stack)
    try:
        # A host that hangs is an issue like any other: its own limit has to end first.
        async with asyncio.timeout(SECONDS + desired.limits.observe):
            return desired, await observe_now(desired)
    except TimeoutError:
        raise OperationError("not every host answered in time") from None


async def observe_now(desired: Desired) -> Observation:
    """What the hosts report now. Does not wait for a host to boot."""
    limits = desired.limits.model_copy(update={"observe": min(SECONDS, desired.limits.observe)})
    # etcdctl waits for a part of limits.observe. With a high limit, a member without quorum would not answer in time.
    asking = desired.limits.model_copy(
        update={"observe": min(DesiredLimits().observe, desired.limits.observe)}
    )
    async with Connections(desired.members, limits, patience=0) as hosts:
        return await observe(desired.model_copy(update={"limits": asking}), hosts)


def is_repair_needed(seen: ProbeResult) -> bool:
    """Whether the rollout must repair a cluster whose configuration did not change."""
    if seen.recreated:  # then its inputs change
        return False
    steps = plan(seen.observation, seen.desired)
    if isinstance(steps, Refusal) and seen.observation.unreachable:
        if not pulumi.runtime.is_dry_run():
            pulumi.log.warn(
                f"{describe_cluster(seen.observation, seen.desired)}\n"
                f"These hosts are unreachable: {seen.observation.unreachable_text}. Their members were not checked.\n"
                f"{preview(seen.observation, seen.desired).advice}"
            )
        return False
    return bool(steps) and not (isinstance(steps, tuple) and isinstance(steps[0], Pause))


def print_preview(
    seen: ProbeResult,
    known_cluster: str,
    joining: Collection[str],
    installing: Collection[str] = (),
) -> None:
    """Prints the state of the cluster and the plan; RunError if the change is refused.

    If hosts have lost files (`installing`), a refusal is only a warning. These files may be its reason, and a restore
    needs them too. So `pulumi up` has to start, and it refuses after the installation.
    """
    desired = seen.desired.model_copy(
        update={"known_cluster": "" if known_cluster == UNKNOWN else known_cluster}
    )
    print_warnings(seen)
    hosts = (host.model_copy(update={"missing": ()}) for host in seen.observation.hosts)
    installed = seen.observation.since(
        *hosts
    )  # Pulumi installs the desired revisions before the plan starts
    found = preview(installed, desired, seen.recreated, joining)
    is_ours = refuse_hosts(installed, desired) is None
    _print(
        found,
        f"install the missing files on {', '.join(sorted(installing))}"
        if installing and is_ours
        else "",
    )


def _print(found: Preview, first: str) -> None:
    if found.refusal and first:
        later = f"after that, 'pulumi up' checks the cluster again. Now it would be refused: {found.refusal}"
        pulumi.log.warn(f"{found.state}\nplan: {first}; {later}")
    elif found.refusal:
        raise pulumi.RunError(f"{found.state}\nrefused: {found.refusal}")
    elif found.blind:
        no_plan = f"no plan, because not every host answers: {found.blind}. 'pulumi up' checks the hosts again"
        pulumi.log.warn("\n".join(filter(None, [found.state, no_plan, found.advice])))
    else:
        steps = (
            first
            if first and found.steps == NOTHING_TO_CHANGE
            else ", then ".join(filter(None, [first, found.steps]))
        )
        pulumi.log.info("\n".join(filter(None, [found.state, f"plan: {steps}", found.advice])))
