"""Tells the states of a walk apart, to count them and to find circles. Numbers that only count up are left out."""

from collections.abc import Hashable

from tests.walk.world import Data, Machine, World

seen_states: set[int] = set()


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
        file_sets = (one and one.id for one in (machine.current, machine.last_good, machine.running))
        return (
            *(
                machine.power,
                (machine.login, machine.read_only, machine.is_beyond_repair, name in world.successors),
                machine.disk,
                (machine.rebuild, machine.restarts_due),
                machine.full,
                (machine.breaks_fragile, machine.setup),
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
        (name, one.declared == configuration.member(name), one.installed, bool(one.membership), one.has_left)
        for name, one in sorted(stack.members.items())
    )
    recorded += tuple((name, vm.state) for name, vm in sorted(stack.vms.items()))
    hosts = tuple(host_of(name, machine) for name, machine in world.machines.items())
    phase = stack.completed.generation, stack.completed.phase
    nodes = tuple((str(node), *sorted(node.files.items()), node.record) for node in world.nodes.values())
    return hash(
        (
            configuration._replace(members=members),
            recorded,
            (bool(stack.rollout), bool(stack.bootstrap), bool(stack.client_files), bool(stack.last_backup)),
            (stack.has_authorities, world.is_project_read_only, world.is_last_backup_waived),
            world.is_loss_confirmed,
            stack.applied and (stack.applied.revoke, stack.applied.setup, stack.applied.protect_data),
            (stack.has_protected_marker, world.is_deletion_confirmed),
            phase,
            hosts,
            bool(world.store),
            nodes,
        )
    )
