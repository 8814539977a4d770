"""A simulated hypervisor, and what libvirt does on it for the provider, for virsh and for people."""

from collections.abc import Mapping
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, field, replace
from typing import Any, Protocol

from tests.simulated_libvirt.objects import GIB, Domain, LibvirtError, Network, Pool, State, Volume


class Guests(Protocol):
    """What runs in the VMs. Each callback comes after the change, so `domain.state` and `reason` are current."""

    def boot(self, domain: Domain, hypervisor: Hypervisor) -> None:
        """The VM starts to run: it was started or resumed."""

    def power_off(self, domain: Domain, hypervisor: Hypervisor) -> None:
        """The VM no longer runs: it is shut off, paused or crashed."""

    def volume_deleted(self, volume: Volume) -> None:
        """The file is deleted. A running VM can still have it open."""


class NoGuests(Guests):
    """VMs in which nothing runs."""


@dataclass
class Hypervisor:
    """A host with libvirt. Methods take a domain's name or UUID, and raise LibvirtError where libvirt refuses."""

    pools: dict[str, Pool] = field(default_factory=lambda: {"default": Pool()})
    networks: dict[str, Network] = field(default_factory=lambda: {"default": Network()})
    bridges: tuple[str, ...] = ("br0",)
    volumes: dict[str, Volume] = field(default_factory=dict)  # by path
    domains: dict[str, Domain] = field(default_factory=dict)  # by name
    memory: int = 256 * GIB
    is_reachable: bool = True
    failing_starts: int = 0  # QEMU exits during this many of the next starts
    defined: int = 0  # counts the domains, for their UUIDs

    def domain(self, name: str) -> Domain:
        for domain in self.domains.values():
            if name in {domain.name, domain.uuid}:
                return domain
        raise LibvirtError(f"Domain not found: no domain with matching name or uuid '{name}'")

    def pool(self, name: str) -> Pool:
        return _named(self.pools, name, "Storage pool")

    def active_pool(self, name: str) -> Pool:
        if not self.pool(name).is_active:
            raise LibvirtError(f"Requested operation is not valid: storage pool '{name}' is not active")
        return self.pools[name]

    def network(self, name: str) -> Network:
        return _named(self.networks, name, "Network")

    def has_volume(self, path: str) -> bool:
        """Return whether libvirt finds the volume. It does not search inactive pools."""
        return path in self.volumes and self.pools[self.volumes[path].pool].is_active

    def volume(self, path: str) -> Volume:
        if not self.has_volume(path):
            raise LibvirtError(f"Storage volume not found: no storage vol with matching path '{path}'")
        return self.volumes[path]

    def chain(self, path: str) -> list[str]:
        """Return the path and those of its backing files."""
        backing = self.volumes[path].backing if path in self.volumes else ""
        return [path, *(self.chain(backing) if backing else ())]

    def create_volume(self, pool: str, name: str, capacity: int, **fields: Any) -> Volume:
        """Return a new volume, or the unchanged one that already has this name."""
        path = f"{self.active_pool(pool).path}/{name}"
        return self.volumes.setdefault(path, Volume(path=path, pool=pool, capacity=capacity, **fields))

    def delete_volume(self, path: str, guests: Guests) -> None:
        guests.volume_deleted(self.volumes.pop(self.volume(path).path))

    def define(self, domain: Domain) -> None:
        if other := self.domains.get(domain.name):
            raise LibvirtError(f"operation failed: domain '{other.name}' already exists with uuid {other.uuid}")
        self.domains[domain.name] = domain
        self.defined += 1

    def undefine(self, name: str) -> None:
        """Remove the definition. An active domain keeps running, and disappears when it stops."""
        domain = self.domain(name)
        domain.is_persistent = domain.autostart = False
        if not domain.is_active:
            del self.domains[domain.name]

    def start(self, name: str, guests: Guests) -> None:
        domain = self.domain(name)
        if domain.is_active:
            raise LibvirtError("Requested operation is not valid: domain is already running")
        if problem := self._start_problem(domain):
            domain.reason = "failed"
            raise LibvirtError(problem)
        if self.failing_starts:
            self.failing_starts -= 1
            domain.reason = "failed"
            raise LibvirtError("internal error: process exited while connecting to monitor: Cannot allocate memory")
        reason = "restored" if domain.has_saved_memory else "booted"
        domain.is_connected, domain.has_saved_memory = True, False
        self._set_state(domain, "running", reason, guests)

    def shut_off(self, name: str, guests: Guests, reason: str = "destroyed") -> None:
        domain = self._active_domain(name)
        self._set_state(domain, "shut off", reason, guests)
        if not domain.is_persistent:
            del self.domains[domain.name]

    def pause(self, name: str, guests: Guests, reason: str = "user") -> None:
        """Pause a domain. If its pool is full, the reason is "I/O error"."""
        self._set_state(self._active_domain(name), "paused", reason, guests)

    def resume(self, name: str, guests: Guests) -> None:
        if (domain := self._active_domain(name)).state != "paused":
            raise LibvirtError(f"Requested operation is not valid: domain is {domain.state}")
        self._set_state(domain, "running", "unpaused", guests)

    def crash(self, name: str, guests: Guests) -> None:
        self._set_state(self._active_domain(name), "crashed", "panicked", guests)

    def take_snapshot(self, name: str, snapshot: str, *, is_external: bool = True) -> None:
        """Take a snapshot. After an external one, each disk is an overlay that starts with a copy of the content."""
        domain = self.domain(name)
        for target, path in domain.disks.items() if is_external else ():
            base = self.volume(path)
            overlay = f"{path.removesuffix(f'.{domain.snapshots[-1]}') if domain.snapshots else path}.{snapshot}"
            self.volumes[overlay] = replace(base, path=overlay, backing=path, content=deepcopy(base.content))
            domain.disks[target] = overlay
        domain.snapshots.append(snapshot)

    def attach_disk(self, name: str, target: str = "vdc", pool: str = "default") -> Volume:
        """Attach a new, empty volume."""
        domain = self.domain(name)
        volume = self.create_volume(pool, f"{target}-of-{domain.name}", GIB)
        domain.disks[target] = volume.path
        return volume

    def set_memory(self, name: str, mebibytes: int) -> None:
        self.domain(name).memory = mebibytes

    def stop_pool(self, name: str = "default") -> None:
        self.pool(name).is_active = False
        if not self.pools[name].is_persistent:
            del self.pools[name]

    def stop_network(self, name: str = "default") -> None:
        self.network(name).is_active = False
        for domain in self.domains.values():
            domain.is_connected &= domain.network != name

    def power_off(self, guests: Guests) -> None:
        self.is_reachable = False
        for domain in list(self.domains.values()):
            if domain.is_active:
                self.shut_off(domain.name, guests, "unknown")

    def power_cycle(self, guests: Guests) -> None:
        """Boot the hypervisor, after switching it off if necessary. Only objects with autostart return."""
        self.power_off(guests)
        self.is_reachable = True
        for one in (*self.pools.values(), *self.networks.values()):
            one.is_active = one.autostart
        for domain in self.domains.values():
            if domain.autostart:
                with suppress(LibvirtError):
                    self.start(domain.name, guests)

    def _active_domain(self, name: str) -> Domain:
        if not (domain := self.domain(name)).is_active:
            raise LibvirtError("Requested operation is not valid: domain is not running")
        return domain

    def _set_state(self, domain: Domain, state: State, reason: str, guests: Guests) -> None:
        was_running = domain.state == "running"
        domain.state, domain.reason = state, reason
        if state == "running":
            guests.boot(domain, self)
        elif was_running:
            guests.power_off(domain, self)

    def _start_problem(self, domain: Domain) -> str:
        """Return why QEMU cannot start, or "". It opens files by path, so their pool need not be active."""
        if domain.network and not self.network(domain.network).is_active:
            return f"Requested operation is not valid: network '{domain.network}' is not active"
        if domain.bridge and domain.bridge not in self.bridges:
            return f"Cannot get interface MTU on '{domain.bridge}': No such device"
        files = [file for path in domain.disks.values() for file in self.chain(path)]
        for file in filter(None, (*files, domain.seed, domain.kernel, domain.initrd)):
            if file not in self.volumes:
                return f"Cannot access storage file '{file}': No such file or directory"
        return ""


def _named[T](objects: Mapping[str, T], name: str, kind: str) -> T:
    if name not in objects:
        raise LibvirtError(f"{kind} not found: no {kind.lower()} with matching name '{name}'")
    return objects[name]
