"""Tells the states of a walk apart, to find circles and repeated work. Numbers that only count up are left out."""

from collections.abc import Hashable, Iterator

from tests.simulated_libvirt.hypervisor import Hypervisor
from tests.walk.configuration import host_key
from tests.walk.contents import meanings
from tests.walk.program.state import RecordedVm
from tests.walk.world import Data, Machine, World


def state_of(world: World) -> int:
    ranks: dict[int, int] = {}

    def data_of(data: Data | None) -> Hashable:
        return data and (
            ranks.setdefault(data.cluster, len(ranks)),
            data.minor,
            data.damaged,
            bool(data.writes),
            data.users,
        )

    def host_of(name: str, machine: Machine) -> Hashable:
        restore, cluster = machine.restore, world.cluster_of(name)
        file_sets = (
            one and (one.restart, one.credentials) for one in (machine.current, machine.last_good, machine.running)
        )
        return (
            *(
                machine.power,
                (machine.login, machine.read_only, machine.is_beyond_repair, name in world.successors),
                machine.disk,
                (machine.rebuild, machine.restarts_due),
                machine.full,
                (machine.breaks_fragile, meanings.get(machine.setup)),
                machine.has_user,
                machine.wrong_owner,
                machine.is_forced,
                machine.is_unlinked,
                bool(machine.installed),
            ),
            *(data_of(machine.data), bool(machine.identity), '"new"' in machine.initial, machine.files),
            *(*file_sets, machine.started, machine.opened, machine.error, machine.kept and machine.kept.stage),
            *(bool(restore.prepared), bool(restore.begun), bool(restore.beside), restore.undo),
            cluster and tuple((other, entry.learner, entry.started) for other, entry in cluster.entries.items()),
            cluster and (cluster.leader == name, cluster.alarm, cluster.downgrade),
        )

    configuration, stack = world.configuration, world.stack
    members = tuple((one.name, one.rebuild, one.key == world.machines[one.name].key) for one in configuration.members)
    recorded = tuple(
        (name, _is_configured(world, name), one.installed, bool(one.membership), one.has_left)
        for name, one in stack.members.items()
    )
    recorded += tuple(
        (name, vm.has_root, vm.memory, vm.is_protected, *_is_current(vm)) for name, vm in stack.vms.items()
    )
    hosts = tuple(host_of(name, machine) for name, machine in world.machines.items())
    phase = stack.completed.generation, stack.completed.phase
    nodes = tuple((str(node), *sorted(node.files.items()), node.record) for node in world.nodes.values())
    return hash(
        (
            configuration._replace(members=members),
            recorded,
            (bool(stack.rollout), stack.client_files, stack.last_backup, bool(stack.cluster_id)),
            (stack.has_authorities, world.is_project_read_only, world.is_last_backup_waived),
            world.is_loss_confirmed,
            stack.applied and (stack.applied.revoke, stack.applied.setup, stack.applied.protect_data),
            (len(stack.pulumi.resources), sum(one.protect for one in stack.pulumi.resources)),
            (world.is_deletion_confirmed, world.is_passphrase_typed, *world.option_variables.items()),
            (world.deleting_verb, *sorted(world.company_files), *map(str, world.spares.values())),
            tuple(map(_hypervisor_state, world.hypervisors.values())),
            phase,
            hosts,
            bool(world.store),
            nodes,
        )
    )


def _is_configured(world: World, name: str) -> bool:
    """Return whether the state has the member's configured host."""
    recorded, member = world.stack.members[name], world.configuration.member(name)
    return member is not None and (name in world.stack.vms or recorded.host_key == host_key(name, member.key))


def _is_current(vm: RecordedVm) -> Iterator[bool]:
    return (domain == vm.domain for domain in ("", vm.guarded, vm.joined))


def _hypervisor_state(one: Hypervisor) -> Hashable:
    parts = ((part.is_active, part.autostart) for part in (*one.pools.values(), *one.networks.values()))
    domains = sorted((domain.name[-5:], domain.state, len(domain.snapshots)) for domain in one.domains.values())
    return one.is_reachable, one.failing_starts, len(one.volumes), *parts, *domains
