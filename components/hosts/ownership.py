"""Settles whose hosts these are before the first upload or installation, also without a preview."""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

import pulumi

from etcd_cluster.components import operation
from etcd_cluster.config.spec import ClusterSpec, SshMember
from etcd_cluster.operations.stack import export, no_cluster
from etcd_cluster.remote.host import SshTarget


@dataclass(frozen=True, kw_only=True)
class OwnershipResult:
    """The result of one check of all existing hosts."""

    is_refused: bool = False
    unreachable: frozenset[str] = frozenset()


class Ownership:
    """One check of all existing hosts. A hook asks for it, so a run that writes to no host does not wait for it."""

    hosts: dict[str, SshTarget]  # nothing is written to any of them if one belongs to another stack

    def __init__(
        self, spec: ClusterSpec, cluster: dict[str, Any], hosts: Mapping[str, SshTarget]
    ) -> None:
        self.hosts = dict(hosts)
        existing = [
            hosts[name] for name in sorted(hosts) if isinstance(spec.members[name], SshMember)
        ]
        if not existing:
            return  # only this stack can log in to its VMs
        targets = [operation.target(host) | {"host_identity": ""} for host in existing]
        self._wanted = operation.targets(
            cluster | {"restored_cluster": spec.restored_cluster or ""}, targets
        )
        self._verdict: OwnershipResult | None = None
        self._turn = asyncio.Lock()
        for name, host in hosts.items():
            self.hosts[name] = replace(host, before_write=(self._hook(spec.name, name),))

    def _hook(self, cluster: str, name: str) -> pulumi.ResourceHook:
        async def before_write(_: pulumi.ResourceHookArgs) -> None:
            await self._refuse_write(name)

        return pulumi.ResourceHook(f"{cluster}-{name}-ownership", before_write)

    async def _refuse_write(self, name: str) -> None:
        earlier = self._verdict
        async with self._turn:
            if self._verdict is None:
                self._verdict = await self._check()
            elif (
                self._verdict is earlier and name in earlier.unreachable and not earlier.is_refused
            ):
                self._verdict = await self._check()  # this host may have booted since then
        if self._verdict.is_refused:
            raise pulumi.RunError(
                f"the host of {name} was not changed, because hosts belong to another stack"
            )

    async def _check(self) -> OwnershipResult:
        wanted = await self._wanted.future() or ""
        if no_cluster.has_no_cluster_note(wanted):
            return OwnershipResult()
        # Slow to import, and the hosts of a new cluster do not need them.
        from etcd_cluster.components.cluster.probe import observe_now  # noqa: PLC0415
        from etcd_cluster.operations.plan.ownership import refuse_foreign  # noqa: PLC0415

        desired = export.parse_desired(wanted)
        seen = await observe_now(desired)
        refusal = refuse_foreign(seen, desired)
        if (
            refusal
        ):  # a cluster of this stack can have another token, for example after a restore by hand
            known_cluster = await asyncio.to_thread(export.read_cluster_id, desired.stack)
            refusal = refuse_foreign(
                seen, desired.model_copy(update={"known_cluster": known_cluster})
            )
        if refusal:
            pulumi.log.error(f"refused: {refusal}")
        return OwnershipResult(
            is_refused=bool(refusal), unreachable=frozenset(host.name for host in seen.unreachable)
        )
