"""Checks that no host belongs to another stack, before the first upload or installation.

A new stack can have the name of a lost one, and the rollout would find the other cluster too late.
Every upload and `install` therefore has a hook, which also runs without a preview. The first hook
observes all existing hosts, and one host of another stack makes all hooks fail.
"""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

import pulumi

from etcd_cluster.advice.problems import failure_text
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge.operation_input import DesiredInput, member_input
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.installed import HostInstallation
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.stack.neighbours import advice_for_cluster
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack import export, no_cluster


@dataclass(frozen=True, kw_only=True)
class OwnershipResult:
    """The result of one check of all existing hosts."""

    is_refused: bool = False
    # The hosts that were not read, each with the text of a refusal to write to it, or "".
    unreachable: Mapping[str, str] = field(default_factory=dict)


class Ownership:
    """Adds a hook to each host that checks the owner of all existing hosts before any write.

    A run that writes to no host runs no hook, and so does not wait for the check.
    """

    hosts: dict[str, SshTarget]  # nothing is written to any of them if one belongs to another stack

    def __init__(
        self,
        spec: ClusterSpec,
        common: DesiredInput,
        hosts: Mapping[str, SshTarget],
        installed: Mapping[str, HostInstallation],
    ) -> None:
        self.hosts = dict(hosts)
        existing = [name for name in sorted(hosts) if isinstance(spec.members[name], SshMember)]
        if not existing:
            return  # only this stack can log in to its VMs
        members = [member_input(hosts[name]).without_identity() for name in existing]
        desired = replace(
            common, members=members, restored_cluster=spec.restored_cluster or "", adopt=spec.adopt
        )
        self._desired_json = desired.as_stdin()
        self._installations = [installed[name] for name in existing]
        self._result: OwnershipResult | None = None
        self._lock = asyncio.Lock()
        for name, host in hosts.items():
            self.hosts[name] = replace(host, before_write=(self._hook(spec.name, name),))

    def _hook(self, cluster: str, name: str) -> pulumi.ResourceHook:
        async def before_write(_: pulumi.ResourceHookArgs) -> None:
            await self._refuse_write(name)

        return pulumi.ResourceHook(f"{cluster}-{name}-ownership", before_write)

    async def _refuse_write(self, name: str) -> None:
        earlier = self._result
        async with self._lock:
            if self._result is None:
                self._result = await self._check_hosts()
            elif self._result is earlier and name in earlier.unreachable and not earlier.is_refused:
                self._result = await self._check_hosts()  # this host may have booted since then
        if self._result.is_refused:
            raise messages.run_error(
                f"the host of {name} was not changed, because hosts belong to another stack"
            )
        if refusal := self._result.unreachable.get(name):
            raise messages.run_error(refusal)

    async def _check_hosts(self) -> OwnershipResult:
        desired_json = await self._desired_json.future() or ""
        if no_cluster.has_no_cluster_note(desired_json):
            return OwnershipResult()
        desired = export.parse_desired(desired_json)
        if all([await host.is_known_as_own(desired.token_prefix) for host in self._installations]):
            return OwnershipResult()
        # Slow to import, and most runs do not need them.
        from etcd_cluster.components.bridge.probe import observe_now  # noqa: PLC0415
        from etcd_cluster.plan.ownership import refuse_unknown_owner  # noqa: PLC0415
        from etcd_cluster.plan.planner import refuse_foreign  # noqa: PLC0415
        from etcd_cluster.state.adoption import stages as adoption_stages  # noqa: PLC0415

        observation = await observe_now(desired)
        refusal = refuse_foreign(observation, desired)
        if refusal:
            # A cluster of this stack can have another token, for example after a restore by hand.
            cluster_id = await asyncio.to_thread(export.read_cluster_id, desired)
            known = copy_with(desired, known_cluster=cluster_id)
            with advice_for_cluster(desired):
                # The rollout adopts a member again if its adoption was undone.
                is_adoption = adoption_stages.members_to_take_over(observation, known)
                refusal = None if is_adoption else refuse_foreign(observation, known)
        if refusal:
            messages.report_error(failure_text("the change was refused.", "", str(refusal)))
        with advice_for_cluster(desired):
            unreachable = {
                name: str(refuse_unknown_owner(observation, desired, name) or "")
                for name in observation.why_unreachable
            }
        return OwnershipResult(is_refused=bool(refusal), unreachable=unreachable)
