"""What the preflight finds on a simulated hypervisor, and what returns after a power cycle."""

import asyncio
from pathlib import Path

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.hypervisors.preflight import HypervisorReport, check_hypervisors
from etcd_cluster.hypervisors.virsh import connection_problem
from etcd_cluster.hypervisors.work import VmWork
from tests.components.stacks import VIRTUAL, virtual
from tests.simulated_libvirt.hypervisor import Hypervisor, NoGuests
from tests.simulated_libvirt.objects import Domain
from tests.simulated_libvirt.programs import simulated_programs
from tests.simulated_libvirt.stack_keys import URI, stack_keys

REMOTE = "qemu+ssh://root@hv1.example/system"


def report(hypervisor: Hypervisor, folder: Path, uri: str = URI, **entry: object) -> HypervisorReport:
    keys = stack_keys(folder, uri)
    keys["hypervisors"]["hv"] |= entry
    spec = parse(VIRTUAL | keys | {"members": virtual("m1", "m2", "m3")})
    with simulated_programs(lambda: ({uri: hypervisor}, NoGuests())):
        return asyncio.run(check_hypervisors(spec, dict.fromkeys(spec.vm_members, VmWork()), "c-abcd1234"))


@pytest.mark.parametrize(("uri", "entry"), [(URI, {}), (REMOTE, {"network": None, "bridge": "br0"})])
def test_the_default_hypervisor_passes_the_preflight(tmp_path: Path, uri: str, entry: dict) -> None:
    found = report(Hypervisor(), tmp_path, uri, **entry)
    assert (found.findings, found.unread) == ([], {})


def test_the_preflight_finds_a_stopped_pool_and_network(tmp_path: Path) -> None:
    hypervisor = Hypervisor()
    hypervisor.stop_pool()
    hypervisor.stop_network()
    assert {one.check for one in report(hypervisor, tmp_path).findings} == {"pool", "network"}


def test_the_preflight_explains_an_unreachable_hypervisor(tmp_path: Path) -> None:
    error = report(Hypervisor(is_reachable=False), tmp_path, REMOTE).unread["hv"]
    assert "is unreachable: No route to host" in connection_problem("hv", REMOTE, error)


def test_a_domain_returns_from_a_power_cycle_only_if_it_and_its_network_have_autostart() -> None:
    hypervisor = Hypervisor()
    hypervisor.networks["default"].autostart = False
    hypervisor.define(Domain(uuid="1", name="returns", bridge="br0", autostart=True))
    hypervisor.define(Domain(uuid="2", name="manual", bridge="br0"))
    hypervisor.define(Domain(uuid="3", name="without network", network="default", autostart=True))
    for name in hypervisor.domains:
        hypervisor.start(name, NoGuests())
    hypervisor.power_cycle(NoGuests())
    assert [one.name for one in hypervisor.domains.values() if one.is_active] == ["returns"]
