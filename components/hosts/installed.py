"""Repeats the preflight, the uploads and `install` on a host that has lost its files.

Pulumi never checks a host, but it replaces these resources when their trigger changes. The trigger
is the machine's identity plus a repetition counter, which later runs read from the state. A host
that has all its files therefore shows no diff.

If a previously installed host is unreachable, its uploads and `install` keep their recorded inputs,
so that the run continues without it.
"""

import asyncio
import json
import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

import pulumi

from etcd_cluster.advice.errors import OperationError, ScriptError
from etcd_cluster.components.bridge.operation_input import resolve_member
from etcd_cluster.components.engine import messages
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.remote.shell_input import readable_input
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd import paths
from etcd_cluster.preflight.host_checks import login_shell_error
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits
from etcd_cluster.state.inventory import Inventory, describe_missing
from etcd_cluster.state.recorded import LOCAL_COMMAND

# Timeouts for a preview. `pulumi up` skips a host only after the configured limits.
QUICK = DesiredLimits(connect=0, observe=10)
TRIGGER = re.compile(r"(.*?)(?: \(repeated (\d+)\))?", re.DOTALL)
WRITERS = ("software-upload", "restic-upload", "install")  # resource name suffixes
RELAYED = "relayed"  # marks the outputs of a resource that runs the command `relay`

Recorded = Mapping[str, Any]  # the outputs of a resource in the state


class HostInstallation:
    """Compares the recorded installation of one host with the files that are really on it.

    The host is inspected at most once, and only if necessary.
    """

    def __init__(
        self,
        name: str,
        host: SshTarget,
        recorded: Mapping[str, Recorded],
        *,
        probe: bool,
        limits: DesiredLimits = QUICK,
    ) -> None:
        self._host = host
        self._recorded = recorded
        self._probe = probe
        self._limits = limits
        self._is_unreachable = False
        self._preflight_resource = f"{name}-preflight"
        self._install_resource = f"{name}-install"
        self._inventory: asyncio.Future[Inventory | None] | None = None
        # Whether this run installs missing files again; known when `install` is registered.
        self.is_repeated = False

    @property
    def recorded_input(self) -> str:
        """The stdin with which the host's install script last ran; empty if it never ran."""
        stdin = self._outputs(self._install_resource).get("stdin")
        return stdin if isinstance(stdin, str) else ""

    def reusable_input(self, trigger: pulumi.Output[str]) -> pulumi.Output[str]:
        """Return the last stdin of `install`, or "" if a changed `trigger` reruns it anyway."""
        recorded = self._outputs(self._install_resource).get("triggers")
        return trigger.apply(
            lambda value: self.recorded_input if [value] == recorded else "",
            run_with_unknowns=True,  # a saved plan requires that the preview knows the input
        )

    def preflight_trigger(self) -> pulumi.Output[str]:
        """Return a value that changes, to rerun the preflight, if the host is new or wiped."""

        async def is_empty() -> bool:
            inventory = await self._inventory_after(self._install_resource)
            if inventory is None or inventory.directories or inventory.has_member:
                return False
            return bool(await self.missing_files())

        return self._trigger(self._preflight_resource, is_empty)

    def upload_trigger(self, resource: str, directory: str, path: str) -> pulumi.Output[str]:
        """Return a value that changes, to repeat an upload, if the host is new or has lost it."""

        async def is_needed() -> bool:
            if self._outputs(resource).get("remotePath") != path:
                return False  # with another path than before, Pulumi uploads it anyway
            inventory = await self._inventory_after(resource)
            return inventory is not None and inventory.is_missing(str(paths.RELEASES / directory))

        return self._trigger(resource, is_needed)

    def install_trigger(self) -> pulumi.Output[str]:
        """Return a value that changes, to rerun `install`, if the host is new or lost files."""

        async def is_needed() -> bool:
            if missing := await self.missing_files():
                self.is_repeated = True
                lost = describe_missing(missing)
                messages.inform(f"{self._host.name}: install again what its host has lost: {lost}")
            return self.is_repeated

        return self._trigger(self._install_resource, is_needed)

    def register(
        self, resource: str, create: Callable[[bool], pulumi.Resource]
    ) -> pulumi.Input[pulumi.Resource]:
        """Register an upload or install resource by calling `create`, and return it.

        `create` gets True if the resource must use this tool's SSH client instead of
        pulumi-command's. The two are different resource types. While the host is skipped as
        unreachable, an existing resource keeps its type, and a new one is not created: the host's
        last resource is returned.
        """
        needs_relay = self._host.needs_relay
        is_new = self.is_new_on_known_host(resource)
        was_relayed = RELAYED in self._outputs(resource)

        async def create_after_look() -> pulumi.Resource:
            if not await self.is_left_out():
                return create(needs_relay)
            return self._host.resources[-1] if is_new else create(was_relayed)

        if is_new or (self.recorded_input and was_relayed != needs_relay):
            return pulumi.Output.from_input(create_after_look())
        return create(needs_relay)

    def is_new_on_known_host(self, resource: str) -> bool:
        """Return whether `resource` is new on a host that has etcd. False with `probe: false`."""
        return self._probe and bool(self.recorded_input) and not self._outputs(resource)

    async def is_left_out(self) -> bool:
        """Return whether the host is skipped: `install` ran on it, but it is unreachable now."""
        await self._inventory_after(self._install_resource)
        return self._is_unreachable and await self._has_run(self._install_resource)

    def keep_if_left_out(self) -> list[pulumi.ResourceTransform]:
        """Return transforms that ignore a resource's changes while its host is unreachable.

        The resource keeps its recorded inputs. The plan then decides what can continue without this
        host, and reports it.
        """

        async def keep(
            resource: pulumi.ResourceTransformArgs,
        ) -> pulumi.ResourceTransformResult | None:
            if not await self.is_left_out():
                return None
            resource.opts.ignore_changes = list(resource.props)
            return pulumi.ResourceTransformResult(props=resource.props, opts=resource.opts)

        return [keep] if self._probe and self.recorded_input else []

    async def refuse_csh(self, _: pulumi.ResourceHookArgs) -> None:
        """Raise RunError if the SSH user's login shell has become csh since the preflight."""
        if not await self._has_run(self._preflight_resource):
            return
        inventory = await self._read_inventory_once()
        if inventory is None:
            return
        if finding := login_shell_error(inventory.login_shell, self._host.user):
            raise messages.run_error(f"{self._host.name}: {finding.text_with_fix}")

    async def is_known_as_own(self, token_prefix: str) -> bool:
        """Return whether the host is already known to contain a member of this stack's cluster.

        CRITICAL: use only an inspection of the host that has already started. A new one would wait
        for the host's replacement machine, which may itself be waiting for the caller.
        """
        inventory = await self._inventory if self._inventory else None
        return inventory is not None and inventory.is_own(token_prefix)

    def _trigger(
        self, resource: str, is_needed: Callable[[], Awaitable[bool]]
    ) -> pulumi.Output[str]:
        async def trigger(identity: str) -> str:
            machine, repetitions = self._recorded_trigger(resource)
            if machine != identity:
                return identity
            if await is_needed():
                repetitions += 1
            return f"{identity} (repeated {repetitions})" if repetitions else identity

        return pulumi.Output.from_input(self._host.identity).apply(trigger)

    def _outputs(self, resource: str) -> Recorded:
        return self._recorded.get(resource, {})

    def _recorded_trigger(self, resource: str) -> tuple[str | None, int]:
        """Return the machine ID and repeat count in the resource's last trigger, or (None, 0)."""
        [trigger, *_] = self._outputs(resource).get("triggers") or [None]
        parts = TRIGGER.fullmatch(trigger) if isinstance(trigger, str) else None
        if parts is None:
            return None, 0
        return parts[1], int(parts[2] or 0)

    async def _has_run(self, resource: str) -> bool:
        """Return whether the resource has run on the current machine."""
        identity = await pulumi.Output.from_input(self._host.identity).future()
        machine, _ = self._recorded_trigger(resource)
        return identity is not None and machine == identity

    async def missing_files(self) -> tuple[str, ...]:
        """Return the installed files that the host has lost, or () if it was not inspected."""
        inventory = await self._inventory_after(self._install_resource)
        if inventory is None:
            return ()
        command = self._outputs(self._install_resource).get("create", "")
        return inventory.missing(command, readable_input(self.recorded_input))

    async def _inventory_after(self, resource: str) -> Inventory | None:
        """Return what is on the host; None if `resource` never ran or the host was not read."""
        if self._probe and await self._has_run(resource):
            return await self._read_inventory_once()
        return None

    async def _read_inventory_once(self) -> Inventory | None:
        if self._inventory is None:
            self._inventory = asyncio.ensure_future(self._try_read_inventory())
        return await self._inventory

    async def _try_read_inventory(self) -> Inventory | None:
        """Read what is installed on the host. Return None on an error, which is reported later."""
        try:
            return await read_inventory(self._host, self._limits)
        except (OperationError, TimeoutError) as error:
            self._is_unreachable = not isinstance(error, ScriptError)
            return None


def installations(
    spec: ClusterSpec, hosts: Mapping[str, SshTarget], state: RecordedState
) -> dict[str, HostInstallation]:
    """Return a `HostInstallation` for each host, by member name."""
    configured = DesiredLimits(connect=spec.limits.connect, observe=spec.limits.observe)
    limits = QUICK if pulumi.runtime.is_dry_run() else configured
    return {
        name: HostInstallation(
            f"{spec.name}-{name}",
            host,
            _recorded_commands(state, host),
            probe=spec.configuration.probe,
            limits=limits,
        )
        for name, host in hosts.items()
    }


def _recorded_commands(state: RecordedState, host: SshTarget) -> dict[str, Recorded]:
    """Return the recorded outputs of a host's commands, by resource name.

    Outputs of `relay` are converted to the format of pulumi-command. After a failed run that
    changed the SSH credentials, the state contains both resource types under one name.
    """
    prefix = f"{state.cluster}-{host.name}"
    writers = {f"{prefix}-{part}" for part in WRITERS}
    own = {*writers, f"{prefix}-preflight"}
    recorded: dict[str, Recorded] = {}
    for resource in state.resources:
        name, outputs = resource.name, resource.outputs
        if name not in own or not resource.type.startswith("command:"):
            continue
        is_local = resource.type == LOCAL_COMMAND
        if is_local and name in writers:
            request = json.loads(resource.stdin or "{}")
            work = {"stdin": request.get("shell_input"), "remotePath": request.get("remote_path")}
            outputs = {**outputs, **work, RELAYED: True}
        if name not in recorded or is_local == host.needs_relay:
            recorded[name] = outputs
    return recorded


async def read_inventory(host: SshTarget, limits: DesiredLimits) -> Inventory | None:
    """Read what is installed on the host. Return None if a preview lacks the SSH credentials."""
    from etcd_cluster.ssh.connections import Connections  # noqa: PLC0415  slow to import

    target = await resolve_member(host)
    if target is None:
        return None
    async with (
        asyncio.timeout(limits.connect + limits.observe),
        Connections((target,), limits) as hosts,
    ):
        printed = await hosts.run(host.name, Script("inventory"))
        hosts.hand_over()  # the check of the cluster follows
        return Inventory.read(printed)
