"""Runs the preflight, an upload and `install` again if a host has lost what they did. Pulumi never checks a host.

All three are replaced if their trigger changes. The trigger is the identity of the machine. Each repetition adds one to
a number behind it, and later runs read this number from the state. So a host that has everything shows no difference.
"""

import asyncio
import re
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from typing import Any

import pulumi

from etcd_cluster.components import operation, stack_state
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd import paths
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.preflight.host_checks import login_shell_error
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import DesiredLimits
from etcd_cluster.operations.state.inventory import Inventory, describe_missing
from etcd_cluster.remote.host import SshTarget

SECONDS = 10  # that the check of a host may take
TRIGGER = re.compile(r"(.*?)(?: \(repeated (\d+)\))?", re.DOTALL)

Recorded = Mapping[str, Any]  # the outputs of a resource in the state


class HostInstallation:
    """What the state has recorded for one host, and what the host has. The host is checked once, if that is needed."""

    def __init__(
        self, name: str, host: SshTarget, recorded: Mapping[str, Recorded], *, probe: bool
    ) -> None:
        self._host, self._recorded, self._probe = host, recorded, probe
        self._preflight, self._install = (
            f"{name}-preflight",
            f"{name}-install",
        )  # the names of these resources
        self._inventory: asyncio.Future[Inventory | None] | None = None
        self.is_repeated = False  # whether this run installs missing files again; known when `install` is registered

    def preflight_trigger(self) -> pulumi.Output[str]:
        """The trigger of the preflight. A reinstalled host is checked like a new one."""

        async def is_empty() -> bool:
            known = await self._inventory_of(self._install)
            return bool(
                known and not known.stores and not known.has_member and await self._missing()
            )

        return self._trigger(self._preflight, is_empty)

    def upload_trigger(self, resource: str, store: str, path: str) -> pulumi.Output[str]:
        """The trigger of the upload of this release. With another path than before, Pulumi uploads it anyway."""

        async def is_needed() -> bool:
            is_same = self._outputs(resource).get("remotePath") == path
            known = await self._inventory_of(resource) if is_same else None
            return bool(known and known.lacks(str(paths.RELEASES / store)))

        return self._trigger(resource, is_needed)

    def install_trigger(self) -> pulumi.Output[str]:
        """The trigger of `install`."""

        async def is_needed() -> bool:
            if missing := await self._missing():
                self.is_repeated = True
                pulumi.log.info(
                    f"{self._host.name}: install again what its host has lost: {describe_missing(missing)}"
                )
            return self.is_repeated

        return self._trigger(self._install, is_needed)

    async def refuse_csh(self, _: pulumi.ResourceHookArgs) -> None:
        """The hook before `install`. The preflight has checked the login shell of a new host, but it can change."""
        known = await self._checked() if await self._has_run(self._preflight) else None
        if known and (wrong := login_shell_error(known.login_shell, self._host.user)):
            raise pulumi.RunError(f"{self._host.name}: {wrong.text_with_fix}")

    def _trigger(
        self, resource: str, is_needed: Callable[[], Awaitable[bool]]
    ) -> pulumi.Output[str]:
        async def trigger(identity: str) -> str:
            machine, repetitions = self._recorded_trigger(resource)
            if machine != identity:
                return identity
            repetitions += await is_needed()
            return f"{identity} (repeated {repetitions})" if repetitions else identity

        return pulumi.Output.from_input(self._host.identity).apply(trigger)

    def _outputs(self, resource: str) -> Recorded:
        return self._recorded.get(resource, {})

    def _recorded_trigger(self, resource: str) -> tuple[str | None, int]:
        """The machine on which the resource last ran, and its repetitions there."""
        [trigger, *_] = self._outputs(resource).get("triggers") or [None]
        found = TRIGGER.fullmatch(trigger) if isinstance(trigger, str) else None
        return (found[1], int(found[2] or 0)) if found else (None, 0)

    async def _has_run(self, resource: str) -> bool:
        identity = await pulumi.Output.from_input(self._host.identity).future()
        return identity is not None and self._recorded_trigger(resource)[0] == identity

    async def _missing(self) -> tuple[str, ...]:
        known, install = await self._inventory_of(self._install), self._outputs(self._install)
        return known.missing(install.get("create", ""), install.get("stdin", "")) if known else ()

    async def _inventory_of(self, resource: str) -> Inventory | None:
        return await self._checked() if self._probe and await self._has_run(resource) else None

    async def _checked(self) -> Inventory | None:
        if self._inventory is None:
            self._inventory = asyncio.ensure_future(read_inventory(self._host))
        return await self._inventory


def installations(spec: ClusterSpec, hosts: Mapping[str, SshTarget]) -> dict[str, HostInstallation]:
    """One for each host, by the name of its member."""
    resources = stack_state.recorded_resources()
    commands = {urn: one for urn, one in resources.items() if one["type"].startswith("command:")}
    recorded = {urn.rpartition("::")[2]: one["outputs"] for urn, one in commands.items()}
    return {
        name: HostInstallation(f"{spec.name}-{name}", host, recorded, probe=spec.probe)
        for name, host in hosts.items()
    }


async def read_inventory(host: SshTarget) -> Inventory | None:
    """What the host has; None if it does not answer, which the check of the cluster reports."""
    from etcd_cluster.operations.ssh.connections import Connections  # noqa: PLC0415  slow to import

    target = await operation.known_target(host)
    if target is None:
        return None
    with suppress(OperationError, TimeoutError):
        async with (
            asyncio.timeout(SECONDS),
            Connections((target,), DesiredLimits(), patience=0) as hosts,
        ):
            return Inventory.read(await hosts.run(host.name, Script("inventory")))
    return None
