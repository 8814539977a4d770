"""`pulumi up` and `pulumi refresh` for a cluster on VMs, in the order of components/hosts/.

A VM waits for the `guard` of the VM before it, and for nothing else. So the preflight, `install` and `join` on a VM
that boots come after the replacement of the next VM, unless the guard waits for them.

The host of a VM that does not exist is "lost". It keeps what its volumes have. A new root volume has the
data volume mounted before `install`.
"""

import asyncio
import json
from collections.abc import Iterator
from functools import partial
from typing import Any
from unittest.mock import patch

from etcd_cluster.advice.actions import AGAIN, Pulumi
from etcd_cluster.advice.errors import NotHealthyError, OperationError, RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge import probe
from etcd_cluster.components.hosts.libvirt.protected_volumes import refuse_deletion
from etcd_cluster.observe.wait import wait_until
from etcd_cluster.review.review import Review
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.replacement_order import replacement_order
from etcd_cluster.workflows.members import guard
from tests.walk.engine import Task, Up, operation
from tests.walk.etcd import settle
from tests.walk.hosts import Run
from tests.walk.stack import NAMES, Configuration, Declared, Recorded, Resources, common, target
from tests.walk.vm_state import RecordedVm
from tests.walk.world import Machine, World


def new_world(configuration: Configuration) -> World:
    """The world before the first run. Existing hosts are there, and VMs are not."""
    world = World(configuration)
    if configuration.vms:
        world.machines = {name: Machine(power="lost") for name in NAMES}
    return world


def refresh(world: World) -> None:
    """`pulumi refresh` forgets domains and volumes that do not exist. It keeps all commands."""
    for name, vm in world.stack.vms.items():
        if world.machines[name].power == "lost":
            vm.domain = ""
        if world.machines[name] == Machine(power="lost"):
            vm.root = None


def unprotect(world: World, name: str) -> None:
    """`pulumi state unprotect`, for the data volume of a member or with --all."""
    world.stack.has_protected_marker &= name != "--all"
    for vm in world.stack.vms.values() if name == "--all" else [world.stack.vms[name]]:
        vm.is_protected, vm.is_unprotected_by_hand = False, True


class UpOnVms(Up):
    """One run for a cluster whose members are all on VMs."""

    def __init__(self, run: Run) -> None:
        super().__init__(run)
        self.unfinished: list[Declared] = []  # their VMs exist, and their memberships have not ended

    def look(self) -> probe.ProbeResult:
        """A new member has no login before the run has created its host key."""
        existing = tuple(member for member in self.desired.members if member.name in self.stack.vms)
        seen = asyncio.run(probe.observe_now(copy_with(self.desired, members=existing, departed=())))
        recreated = frozenset(one.name for one in self.configuration.members if self._gets_domain(one))
        desired = copy_with(self.desired, urgent_vms=self._urgent_vms)
        return probe.ProbeResult(desired=desired, recreated=recreated, observation=seen)

    @property
    def _urgent_vms(self) -> tuple[str, ...]:
        members = self.configuration.members
        return tuple(one.name for one in members if self.stack.vms.get(one.name, RecordedVm()).is_urgent(one.rebuild))

    def preview(self) -> Review | None:
        return super().preview() if self.stack.vms.keys() & self.configuration.names else None

    @property
    def changes_resources(self) -> bool:
        return super().changes_resources or any(map(self._gets_domain, self.configuration.members))

    def _check_departures(self) -> None:
        deleted = {name: name for name in self.stack.vms if name not in self.configuration.names}
        protected = [name for name in deleted if self.stack.vms[name].is_protected]
        was_off = self.stack.applied is not None and not self.stack.applied.protect_data
        was_off |= any(not (vm.is_protected or vm.is_unprotected_by_hand) for vm in self.stack.vms.values())
        if refusal := refuse_deletion(deleted, protected, is_newly_set=self.configuration.protect_data and was_off):
            raise refusal.error()
        super()._check_departures()

    def _root(self, member: Declared) -> tuple[int, int]:
        return self.configuration.vms.image, member.rebuild

    def _gets_domain(self, member: Declared) -> bool:
        vm = self.stack.vms.get(member.name, RecordedVm())
        return not vm.domain or (vm.root, vm.memory) != (self._root(member), self.configuration.vms.memory)

    def _leaves_first(self, member: Declared) -> bool:
        return self.stack.vms[member.name].joined_root != self._root(member)

    def _has_lost_files(self, name: str) -> bool:
        return not self._gets_domain(self.configuration.member(name)) and super()._has_lost_files(name)

    def _apply_members(self) -> None:
        for member in map(self.configuration.member, replacement_order(self.configuration.names, self._urgent_vms)):
            boots = self._gets_domain(member)
            for task in self._machine(member):
                self._repeat_after_others(task)
            self._finish_members()
            self.unfinished.append(member)
            self._guard(member.name)
            if not boots:
                self._finish_members()
        if refusal := self._finish_members():
            raise refusal
        # Only the rollout gets the identities of all machines.
        self.wanted = self.wanted | {"members": list(map(self._with_identity, self.wanted["members"]))}
        members = Desired.model_validate(self.wanted).members
        self.desired = copy_with(self.desired, members=members)

    def _with_identity(self, member: dict[str, Any]) -> dict[str, Any]:
        return member | {"host_identity": self.stack.vms[member["name"]].domain}

    def _machine(self, member: Declared) -> Iterator[Task]:
        """Before a replacement, Pulumi deletes the resources whose triggers have an output of the replaced one."""
        name = member.name
        vm = self.stack.vms.setdefault(name, RecordedVm())
        vm.is_protected, vm.is_unprotected_by_hand = self.configuration.protect_data, False
        gets_root = vm.root and vm.root != self._root(member)
        if gets_root and name in self.stack.members:
            yield partial(self._leave, name)
        if self._gets_domain(member):
            if vm.domain:
                yield partial(self._shutdown, name)
                yield partial(self._delete_domain, name)
            if gets_root:
                yield partial(self._delete_root, name)
            yield partial(self._create_domain, member)
        if vm.prepared != vm.domain:
            yield partial(self._shutdown, name)  # after a refresh, that of the previous domain is still there
        own = json.dumps(common(self.stack) | {"members": [self._with_identity(target(member, is_vm=True))]})
        resources = self.stack.members.setdefault(name, Resources(member, own))
        resources.own, resources.has_shutdown, vm.prepared = own, True, vm.domain

    def _deleted(self, name: str) -> Iterator[Task]:
        yield partial(self._leave, name)
        yield partial(self._shutdown, name)
        if self.stack.vms[name].domain:
            yield partial(self._delete_domain, name)
        self.world.machines[name] = Machine(power="lost")
        del self.stack.members[name], self.stack.vms[name]

    def _shutdown(self, name: str) -> None:
        if resources := self.stack.members.get(name):
            resources.installed, resources.checked = None, False
            if resources.has_shutdown:
                operation("shutdown", name, stdin=resources.own)
            resources.has_shutdown = False

    def _delete_domain(self, name: str) -> None:
        machine = self.world.machines[name]
        if machine.power == "lost":
            # The provider prints no advice. docs/vms.md has this one.
            raise OperationError(
                f"libvirt does not find the domain of {name}.", fix_option(Pulumi(arguments=("refresh",)), AGAIN)
            )
        self.run.change()
        vm = self.stack.vms[name]
        machine.power, vm.deleted_domain, vm.domain = "lost", vm.domain, ""
        machine.stop()
        settle(self.world)

    def _delete_root(self, name: str) -> None:
        self.run.change()
        old = self.world.machines[name]
        archived = (*old.archived, *filter(None, [old.restore.previous]))
        self.world.machines[name] = Machine(power="lost", data=old.data, archived=archived, full=old.full)
        self.stack.vms[name].root = None

    def _create_domain(self, member: Declared) -> None:
        self.run.change()
        vm, machine = self.stack.vms[member.name], self.world.machines[member.name]
        vm.root, vm.memory, vm.domain = self._root(member), self.configuration.vms.memory, f"vm{self.world.count()}"
        machine.power, vm.deleted_domain = "on", ""
        if machine.enabled:
            machine.start()
        settle(self.world)

    def _guard(self, name: str) -> None:
        vm = self.stack.vms[name]
        if vm.guarded not in {"", vm.domain}:  # a new guard only prints its machine
            at_boot = self.world.copy()
            try:
                self._wait(name, at_boot)
            except NotHealthyError:
                if refusal := self._finish_members():
                    raise refusal from None
                self._wait(name, at_boot)
            self.run.change()
        vm.guarded = vm.domain

    def _wait(self, name: str, at_boot: World) -> None:
        """`guard` runs beside `join`. It reads who is healthy at the boot, and its wait sees the present."""

        async def wait_in_the_present(*arguments: Any, **options: Any) -> None:
            self.run.world = self.world
            await wait_until(*arguments, **options)

        previous = json.dumps({"host_identity": self.stack.vms[name].guarded})
        with patch.object(self.run, "world", at_boot), patch.object(guard, "wait_until", wait_in_the_present):
            operation("guard", name, stdin=self.stack.members[name].own, previous=previous)

    def _repeat_after_others(self, task: Task) -> None:
        if _retryable_refusal(task):
            self._finish_members()
            task()

    def _finish_members(self) -> RefusalError | None:
        """Lets the unfinished members go on as far as they can. Returns the refusal of the first that still waits."""
        refusals = {member: _retryable_refusal(partial(self._finish, member)) for member in self.unfinished}
        self.unfinished = list(filter(refusals.get, refusals))
        if len(self.unfinished) < len(refusals):
            return self._finish_members()
        return next(iter(refusals.values()), None)

    def _finish(self, member: Declared) -> None:
        name = member.name
        resources, vm = self.stack.members[name], self.stack.vms[name]
        self._preflight(name)
        self._install(name)
        if vm.joined_root != vm.root:
            self._leave(name)
        resources.declared, stdin = member, json.dumps(self.wanted)
        is_joined = resources.membership and not resources.has_left
        if is_joined and (resources.membership.stdin, vm.joined) == (stdin, vm.domain):
            return
        previous = json.dumps({"machine": vm.joined}) if is_joined else ""
        operation("join", name, "--machine", vm.domain, stdin=stdin, previous=previous)
        self.run.change()
        stamp = self.world.count()
        resources.membership, vm.joined, vm.joined_root = Recorded(stdin, str(stamp), stamp), vm.domain, vm.root
        resources.has_left = False


def _retryable_refusal(task: Task) -> RefusalError | None:
    try:
        task()
    except RefusalError as error:
        if not error.retryable:
            raise
        return error
    return None
