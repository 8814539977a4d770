"""Connects the simulated hypervisors to the hosts of a walk.

The host of a VM without a domain is "lost", and keeps what its volumes have. Events change only hosts, so
`update_libvirt` lets the domains and volumes follow before each command.
"""

import re
from dataclasses import dataclass

from tests.simulated_libvirt.hypervisor import Hypervisor, NoGuests
from tests.simulated_libvirt.objects import Domain, Volume
from tests.walk.etcd import settle
from tests.walk.world import Machine, Place, World

IN_USE = "a guest has booted with it"


@dataclass
class Members:
    """Implements `Guests`."""

    world: World

    def boot(self, domain: Domain, hypervisor: Hypervisor) -> None:
        world, name = self.world, _member(domain.name)
        place = self._place(name, hypervisor)
        machine = world.machine_at(place)
        if not world.machines[name].has_power:
            world.use(place)
        for path in domain.disks.values():
            hypervisor.volumes[path].content = IN_USE
        machine.power, machine.has_volumes = "on", True
        if machine.enabled:
            machine.start()
        settle(world)

    def power_off(self, domain: Domain, hypervisor: Hypervisor) -> None:
        machine = self.world.machine_at(self._place(_member(domain.name), hypervisor))
        machine.power = "off"
        machine.stop()
        settle(self.world)

    def volume_deleted(self, volume: Volume) -> None:
        """Only the data volume has the directory of the data. `update_hosts` notices which one is gone."""

    def _place(self, name: str, hypervisor: Hypervisor) -> Place:
        """Return the place of the member's VM. A new one has the configured address."""
        world = self.world
        uri = next(uri for uri, one in world.hypervisors.items() if one is hypervisor)
        known = next((place for place in world.places if (place.name, place.uri) == (name, uri)), None)
        if known is None:
            member = world.configuration.member(name)
            known = Place(name, member.address, uri)
            world.spares[known] = Machine(key=member.key, power="lost")
        return known


def update_libvirt(world: World) -> None:
    """Let the domains and volumes follow what has happened to the hosts."""
    for place, machine, hypervisor in _vms(world):
        domain = domain_of(place.name, hypervisor)
        if machine.power == "lost" and domain:
            del hypervisor.domains[domain.name]
        elif machine.power == "off" and domain and domain.state == "running":
            hypervisor.shut_off(domain.name, NoGuests(), "shutdown")
        elif machine.has_power and domain:
            domain.state, machine.has_volumes = "running", True
        for kind in () if machine.has_volumes else ("root", "data"):
            if volume := _used_volume(place.name, kind, hypervisor):
                del hypervisor.volumes[volume.path]


def update_hosts(world: World) -> None:
    """Let the hosts follow their domains and volumes, after the provider or virsh has deleted one."""
    for place, machine, hypervisor in _vms(world):
        if domain_of(place.name, hypervisor):
            continue
        machine.power = "lost"
        has_root, has_data = (_used_volume(place.name, kind, hypervisor) for kind in ("root", "data"))
        if not has_data:
            machine.erase()
        if not has_root:
            archived = (*machine.archived, *filter(None, [machine.restore.previous]))
            kept = {"data": machine.data, "archived": archived, "full": machine.full and bool(has_data)}
            world.put(place, Machine(key=machine.key, power="lost", has_volumes=bool(has_data), **kept))
    settle(world)


def domain_of(name: str, hypervisor: Hypervisor) -> Domain | None:
    return next((domain for domain in hypervisor.domains.values() if _member(domain.name) == name), None)


def _vms(world: World) -> list[tuple[Place, Machine, Hypervisor]]:
    vms = (place for place in world.places if place.uri and world.hypervisors[place.uri].is_reachable)
    return [(place, world.machine_at(place), world.hypervisors[place.uri]) for place in vms]


def _used_volume(name: str, kind: str, hypervisor: Hypervisor) -> Volume | None:
    volumes = (one for one in hypervisor.volumes.values() if one.content == IN_USE)
    return next((volume for volume in volumes if f"-{name}-{kind}" in volume.name), None)


def _member(domain: str) -> str:
    return re.search(r"-(m\d)-vm$", domain)[1]
