"""The real program with three VMs on a simulated hypervisor. No guest is simulated, so each command succeeds."""

import asyncio
import errno
import json
import pickle
import shlex
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import asyncssh
import pytest

from etcd_cluster.components.hosts.libvirt import misplaced_vms
from etcd_cluster.hypervisors.console import describe_vm
from etcd_cluster.stack import export
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.workflows.members.vm_address import free_address, parse_vm_address, reserve_address
from tests.components.stacks import RELEASE, virtual
from tests.helpers.program import PROJECT
from tests.simulated_libvirt.files import iso_files
from tests.simulated_libvirt.hypervisor import Hypervisor
from tests.simulated_libvirt.objects import Domain, Volume
from tests.simulated_libvirt.programs import simulated_programs
from tests.simulated_libvirt.providers import libvirt_providers
from tests.simulated_libvirt.stack_keys import URI, image_key, stack_keys
from tests.simulated_libvirt.virsh import run_virsh
from tests.simulated_pulumi.deployment import Verb
from tests.simulated_pulumi.providers import Call, Command, Printed
from tests.simulated_pulumi.stack import Result, Stack
from tests.simulated_pulumi.tls import tls_providers

pytestmark = pytest.mark.slow
NAMES = ("m1", "m2", "m3")
MACHINE = {"protect_data": False}


def succeed(call: Call) -> Printed:
    """Run only the command that reserves and frees addresses, because it uses nothing but virsh."""
    if "vm-address" in call.line:
        asyncio.run((reserve_address if "reserve" in call.line else free_address)(parse_vm_address(call.stdin)))
    return Printed(json.dumps({"cluster_id": "c1", "members": {}}) if "converge" in call.line else "")


async def find_no_route(*_arguments: object, **_options: object) -> None:
    raise OSError(errno.EHOSTUNREACH, "No route to host")


@dataclass
class World:
    """A stack and its hypervisors. It is also their `Guests`, and knows which VMs run."""

    stack: Stack = field(default_factory=lambda: Stack("etcd-cluster", "test", {"etcd-cluster:name": "c"}))
    hypervisors: dict[str, Hypervisor] = field(default_factory=lambda: {URI: Hypervisor()})
    running: set[str] = field(default_factory=set)
    deleted: list[str] = field(default_factory=list)

    def boot(self, domain: Domain, _hypervisor: Hypervisor) -> None:
        self.running.add(domain.uuid)

    def power_off(self, domain: Domain, _hypervisor: Hypervisor) -> None:
        self.running.remove(domain.uuid)

    def volume_deleted(self, volume: Volume) -> None:
        self.deleted.append(volume.name)

    @property
    def hypervisor(self) -> Hypervisor:
        return self.hypervisors[URI]

    def domain(self, member: str) -> Domain:
        [domain] = (one for one in self.hypervisor.domains.values() if one.name.endswith(f"-{member}-vm"))
        return domain

    def configure(self, **keys: object) -> None:
        self.stack.config |= {f"etcd-cluster:{key}": json.dumps(value) for key, value in keys.items()}

    def run(self, verb: Verb = "up", *, runs_program: bool = False, fails: bool = False, **options: Any) -> Result:
        providers = {f"command:{place}:Command": Command(succeed) for place in ("local", "remote")}
        providers |= tls_providers(lambda: datetime.now(UTC)) | libvirt_providers(self.hypervisors, self)
        program = PROJECT / "__main__.py" if verb == "up" or runs_program else None
        with simulated_programs(lambda: (self.hypervisors, self)), pytest.MonkeyPatch.context() as patch:
            patch.setattr(asyncssh, "connect", find_no_route)
            patch.setattr(asyncio, "open_connection", find_no_route)
            patch.setattr(export, "export_stack", lambda _, secrets: self.stack.export(show_secrets=secrets))
            patch.setattr(misplaced_vms, "current_run", lambda: PulumiRun(subcommand=verb))  # Pulumi has no process
            result = self.stack.run(verb, program, providers, **options)
        assert bool(result.errors) == fails, "\n".join([repr(result.errors), *(one.text for one in result.messages)])
        return result


@pytest.fixture(scope="module")
def created(tmp_path_factory: pytest.TempPathFactory) -> Iterator[bytes]:
    folder = tmp_path_factory.mktemp("project")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.delenv("SSH_AUTH_SOCK", raising=False)
        for variable in ("XDG_STATE_HOME", "XDG_CACHE_HOME"):
            patch.setenv(variable, str(folder))
        world = World()
        world.configure(release=RELEASE, members=virtual(*NAMES), machine=MACHINE, probe=False, **stack_keys(folder))
        world.run(is_preview=True)
        assert world.hypervisor == Hypervisor()
        world.run()
        yield pickle.dumps(world)


@pytest.fixture
def world(created: bytes) -> World:
    return pickle.loads(created)  # noqa: S301


def created_by(result: Result, ending: str) -> list[str]:
    return sorted(one.name for one in result.steps if one.verb == "create" and one.name.endswith(ending))


def test_each_vm_runs_with_its_seed_and_a_second_run_changes_nothing(world: World) -> None:
    assert world.running == {world.domain(name).uuid for name in NAMES}
    seed = world.hypervisor.volumes[world.domain("m1").seed]
    assert (seed.mode, "192.0.2.11" in iso_files(seed.content)["network-config"]) == ("600", True)
    assert len(world.hypervisor.networks["default"].reservations) == 3
    world.run("refresh")
    assert world.run().steps == []


def test_a_resize_replaces_the_domains_and_keeps_their_volumes(world: World) -> None:
    before = set(world.running)
    world.configure(machine=MACHINE | {"memory": "3GiB"})
    planned = created_by(world.run(is_preview=True), "-domain")
    assert planned == created_by(world.run(), "-domain") == [f"c-{name}-domain" for name in NAMES]
    assert (world.domain("m1").memory, world.running & before, world.deleted) == (3072, set(), [])


def test_a_new_image_replaces_the_root_volumes_and_keeps_the_data(world: World, tmp_path: Path) -> None:
    world.configure(image=image_key(tmp_path, "second"))
    assert len(created_by(world.run(), "-root")) == len(world.running) == 3
    base = world.hypervisor.chain(world.domain("m1").disks["vda"])[-1]
    assert world.hypervisor.volumes[base].content.endswith(b"second")
    assert not [name for name in world.deleted if name.endswith("-data")]


def test_a_removed_member_leaves_nothing_behind(world: World) -> None:
    world.configure(members=virtual("m1", "m2"), allow=["even_size"])
    world.run()
    assert len(world.running) == 2
    assert "-m3" not in repr(world.hypervisor)


def test_a_domain_that_fails_to_start_stays_defined_until_the_next_run(world: World) -> None:
    world.configure(machine=MACHINE | {"memory": "3GiB"})
    world.hypervisor.failing_starts = 1
    assert "error creating libvirt domain" in str(world.run(fails=True).errors[0])
    assert [one.name for one in world.stack.resources if one.pending_replacement and "domain" in one.name] == [
        "c-m1-domain"
    ]
    assert (world.domain("m1").state, len(world.running)) == ("shut off", 2)
    world.configure(preflight={"skip": ["domain"]})  # that check looks for the deleted domain
    world.run()
    assert len(world.running) == len(world.hypervisor.domains) == 3


def test_an_undefined_domain_is_created_again_after_a_refresh(world: World) -> None:
    name = world.domain("m2").name
    world.hypervisor.undefine(name)
    world.hypervisor.shut_off(name, world)
    world.run("refresh")
    assert created_by(world.run(), "-domain") == ["c-m2-domain"]
    assert (len(world.running), world.deleted) == (3, [])


def test_a_refresh_finds_drift_and_leaves_a_stopped_domain_alone(world: World) -> None:
    world.hypervisor.shut_off(world.domain("m1").name, world)
    world.hypervisor.set_memory(world.domain("m2").name, 9000)
    world.run("refresh")
    assert [one.name for one in world.run(is_preview=True).steps if "domain" in one.name] == ["c-m2-domain"] * 2


def test_a_new_uri_updates_the_provider_so_a_refresh_reads_the_new_hypervisor(world: World, tmp_path: Path) -> None:
    world.hypervisor.power_off(world)
    assert "failed to connect" in str(world.run("refresh", fails=True).errors[0])
    successor = "qemu+ssh://root@hv2.example/system"
    world.hypervisors[successor] = Hypervisor()
    world.configure(**stack_keys(tmp_path, successor))
    world.run("refresh", runs_program=True)
    assert not [one for one in world.stack.resources if one.type.startswith("libvirt:")]
    world.run()
    assert len(world.hypervisors[successor].domains) == len(world.running) == 3


def test_the_printed_commands_merge_an_external_snapshot(world: World) -> None:
    domain, volumes = world.domain("m1"), world.hypervisor.volumes
    before = set(volumes)
    world.hypervisor.take_snapshot(domain.name, "backup")
    volumes[domain.disks["vdb"]].content = "written after the snapshot"
    world.configure(machine=MACHINE | {"memory": "3GiB"})
    lines = [line.strip(" &") for one in world.run(fails=True).messages for line in one.text.splitlines()]
    for line in lines:
        if line.startswith("virsh "):
            assert run_virsh(shlex.split(line), world.hypervisors, world)[0] == 0
    world.run()
    assert (set(volumes), volumes[world.domain("m1").disks["vdb"]].content) == (before, "written after the snapshot")


def test_a_destroy_leaves_the_hypervisor_empty(world: World) -> None:
    world.run("destroy")
    assert (world.hypervisor, world.running, world.stack.resources) == (Hypervisor(defined=3), set(), ())


def test_the_console_of_a_guest_can_be_read(world: World) -> None:
    world.domain("m1").console = "Kernel panic"
    with simulated_programs(lambda: (world.hypervisors, world)):
        text = asyncio.run(describe_vm(URI, world.domain("m1").name, ()))
    assert "is running (booted). Its console ends with:\n  Kernel panic" in text
    assert list(world.hypervisor.pools) == ["default"]
