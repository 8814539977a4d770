"""Everything that can happen in a walk. To add an event, add a function with `@event` here.

An event changes the world, or runs commands. It returns what has happened, or nothing if it only ran commands or is not
possible in this state.
"""

from collections.abc import Callable
from random import Random

from etcd_cluster.cli.shared.catalog import load_command
from tests.walk.accounts import change_users
from tests.walk.commands import STATUS, UP, command
from tests.walk.configuration import GIB, KEYS_PER_ADDRESS, NAMES, Declared
from tests.walk.connections import user_of
from tests.walk.etcd import settle
from tests.walk.laws import DESTROY
from tests.walk.program.state import Stack
from tests.walk.scripts import back_up
from tests.walk.typed import TYPED, random_line
from tests.walk.users import CLIENT
from tests.walk.world import FRAGILE_RELEASES, LOGIN_FAULTS, READ_ONLY, READ_ONLY_ROOT, Machine, Place, Shift, World

Event = Callable[[World, Random], str | None]
EVENTS: dict[Event, int] = {}
RELEASES = ("3.5.40", "3.6.20", "3.7.3")
NETWORKS = ("198.51.100.0/24",)
WRONG_NETWORKS = ("198.51.100.2/32", "198.51.101.0/24")  # only cp2 is allowed
IRREVERSIBLE = {"renewals", "leaf"}  # time causes them, not an edit


def event(weight: int) -> Callable[[Event], Event]:
    """Adds the function to the walk. With a higher weight it happens more often."""

    def add(function: Event) -> Event:
        EVENTS[function] = weight
        return function

    return add


def _host(world: World, random: Random) -> tuple[str, Machine]:
    """The host of a member, if possible one that still exists."""
    names = world.configuration.names
    name = random.choice([name for name in names if world.machines[name].power != "lost"] or names)
    return name, world.machines[name]


def _run(world: World, random: Random, *line: str) -> None:
    """Runs the command. Every third one is killed."""
    killed_after = random.randrange(24) if random.random() < 1 / 3 else None
    command(world, *line, killed_after=killed_after)


def change(world: World, random: Random, may_wait: float = 0.2, **keys: object) -> None:
    """Edits the configuration, and mostly runs `pulumi up` at once."""
    world.before_edit = {key: getattr(world.configuration, key) for key in keys}
    world.configuration = world.configuration._replace(**keys)
    world.history.append(f"the configuration gets {', '.join(f'{key}={value}' for key, value in keys.items())}")
    if random.random() < 1 - may_wait:
        pulumi_up(world, random)


# commands


@event(6)
def pulumi_up(world: World, random: Random) -> None:
    _run(world, random, *UP, *(["--skip-preview"] if random.random() < 0.25 else []))


@event(2)
def backup(world: World, random: Random) -> None:
    _run(world, random, "backup")


@event(4)
def restore(world: World, random: Random) -> None:
    source = random.choice(["latest", _host(world, random)[0]])
    lost = [name for name in world.configuration.names if world.machines[name].power == "lost"]
    _run(world, random, "restore", "--yes", "--from", source, *(["--lost", ",".join(lost)] if lost else []))


@event(2)
def a_restore_is_killed(world: World, random: Random) -> None:
    source = "latest" if world.store else _host(world, random)[0]
    changes = random.randrange(2 * len(world.configuration.members), 9 * len(world.configuration.members))
    command(world, "restore", "--yes", "--from", source, killed_after=changes)
    if random.random() < 0.4:
        _run(world, random, "restore", "--abort")


@event(6)
def a_command_is_typed(world: World, random: Random) -> None:
    """Type any command of the catalog. Those that change the cluster are three times as likely."""
    weights = [3 if load_command(name).changes_cluster else 1 for name in TYPED]
    type_command(*random.choices(TYPED, weights), world, random)


def type_command(name: str, world: World, random: Random) -> None:
    """Type this command up to three times, each time for a random member."""
    for _ in range(random.choice([1, 2, 2, 3])):
        _run(world, random, *random_line(name, world.configuration.names, random))


@event(3)
def a_command_is_typed_during_unfinished_work(world: World, random: Random) -> None:
    random.choice(UNFINISHED)(world, random)
    a_command_is_typed(world, random)


def a_rollout_is_killed(world: World, random: Random) -> None:
    world.configuration = world.configuration._replace(settings=random.choice(["faster", "slower"]))
    world.history.append(f"the configuration gets settings={world.configuration.settings}")
    command(world, *UP, killed_after=random.randrange(6 * len(world.configuration.members)))


def an_adoption_is_killed(world: World, random: Random) -> None:
    if (cluster_id := world.stack.cluster_id) and not world.configuration.vms:
        lose_state(world)
        world.configuration = world.configuration._replace(adopt=cluster_id)
        world.history.append("the state is lost, and a new stack adopts the cluster")
        size = len(world.configuration.members)
        command(world, *UP, killed_after=random.randrange(2 * size, 6 * size))


def a_destroy_is_interrupted(world: World, random: Random) -> None:
    command(world, *DESTROY, killed_after=random.randrange(7 + 4 * len(world.stack.members)))


@event(2)
def pulumi_destroy(world: World, random: Random) -> None:
    """Destroy the stack, often right after an edit or a run that was not finished. Most destroys are interrupted."""
    if random.random() < 0.7:
        random.choice([*UNFINISHED, an_edit_is_reverted, *[consent_to_delete_is_withdrawn] * 3])(world, random)
    if random.random() < 0.25:
        world.is_project_read_only = True
        world.history.append("a destroy cannot write .recovery/")
    if random.random() < 0.7:
        a_destroy_is_interrupted(world, random)
    else:
        command(world, *DESTROY)


# the configuration


@event(1)
def what_happens_to_data_changes(world: World, random: Random) -> None:
    on_leave = "keep_data" if world.configuration.on_leave == "delete_data" else "delete_data"
    change(world, random, on_leave=on_leave, before_destroy=random.choice(["optional", "required"]))


def consent_to_delete_is_withdrawn(world: World, random: Random) -> None:
    change(world, random, on_leave="delete_data")
    change(world, random, may_wait=0.7, on_leave="keep_data")


@event(4)
def an_edit_is_reverted(world: World, random: Random) -> None:
    """Take back the last edit, or a new one. Its run may have succeeded, failed, paused or been killed."""
    if not world.before_edit or random.random() < 0.5:
        random.choice(EDITS)(world, random)
    keys = {key: value for key, value in world.before_edit.items() if key not in IRREVERSIBLE}
    if keys:
        world.history.append("the last edit is reverted")
        change(world, random, may_wait=0.5, **keys)


@event(2)
def backups_change(world: World, random: Random) -> None:
    change(
        world, random, **random.choice([{"backup": not world.configuration.backup}, {"keep": random.randrange(3, 11)}])
    )


@event(2)
def an_edit_is_interrupted_and_reverted(world: World, random: Random) -> None:
    """No run follows the revert, so only `status` can tell what the hosts have."""
    edit = random.choice([{"backup": not world.configuration.backup}, {"keep": 3}, {"settings": "plain"}])
    change(world, random, may_wait=1, **edit)
    command(world, *UP, killed_after=random.randint(1, len(world.configuration.members) + 1))
    change(world, random, may_wait=1, **world.before_edit)
    command(world, *STATUS)


@event(2)
def a_setting_is_tried_and_taken_back(world: World, random: Random) -> None:
    """It runs for some time. Its revert may pause or be killed."""
    previous = world.configuration.settings
    change(world, random, may_wait=1, settings=random.choice(["faster", "slower"]))
    for line in (UP, *[STATUS] * random.randrange(4)):
        command(world, *line)
    pause_after = min(random.randrange(2), (len(world.configuration.members) - 1) // 2)
    change(world, random, may_wait=0, settings=previous, pause_after=pause_after)


@event(2)
def settings_change(world: World, random: Random) -> None:
    change(world, random, settings=random.choice(["plain", "faster", "refused"]))


@event(1)
def a_change_pauses(world: World, random: Random) -> None:
    if len(world.configuration.members) > 2:
        change(world, random, pause_after=1, settings=random.choice(["faster", "slower"]))


@event(3)
def a_paused_change_meets_another_event(world: World, random: Random) -> None:
    """Each of these events can give more members the configured files."""
    if len(world.configuration.members) < 3:
        return
    keys = random.choice([{"settings": "faster"}, {"settings": "slower"}, {"version": next_release(world, RELEASES)}])
    change(world, random, may_wait=0.3, pause_after=1, **keys)
    others = [data_are_deleted, a_member_is_added, a_member_is_rebuilt, a_member_is_removed, the_cas_are_revoked]
    if world.configuration.vms:
        others += [the_image_changes, the_vms_are_resized] * 2
    if world.stack.desired.get("authentication"):
        others += [the_rights_of_a_client_change] * 2
    world.history += filter(None, [random.choice(others)(world, random)])


@event(1)
def a_paused_change_meets_a_new_host(world: World, random: Random) -> str | None:
    if len(world.configuration.members) < 3 or world.configuration.vms:
        return None
    change(world, random, may_wait=0, pause_after=1, settings=random.choice(["faster", "slower"]))
    return a_host_is_reinstalled_with_a_new_key(world, random)


@event(2)
def a_bad_change_meets_stopped_members(world: World, random: Random) -> None:
    """Most members are stopped on files that work, and some of their hosts are off."""
    change(world, random, may_wait=0.5, settings="refused")
    names = world.configuration.names
    for name in sorted(random.sample(names, len(names) // 2 + 1)):
        machine = world.machines[name]
        if machine.power == "on" and random.random() < 0.3:
            machine.power = "off"
        machine.stop()
        world.history.append(f"etcd is stopped on {name}, whose host is {machine.power}")
    settle(world)
    pulumi_up(world, random)


def the_cluster_is_taken_out_of_its_program(world: World, random: Random) -> None:
    """`pulumi up` then deletes the resources as a destroy does. Only for a `Cluster` in the user's own program."""
    world.deleting_verb = "up"
    world.history.append("the cluster is taken out of its program, so each destroy below is a `pulumi up`")
    _run(world, random, *DESTROY)


def next_release(world: World, releases: tuple[str, ...]) -> str:
    """Return the one of `releases` with the next minor version, or the last one."""
    return next((one for one in releases if one[:3] > world.configuration.version[:3]), releases[-1])


@event(3)
def a_change_stops_members_later(world: World, random: Random) -> str | None:
    """Settings, a patch release or a minor upgrade pass the rollout. Later, most members crash with them."""
    if world.configuration.settings == "fragile" or world.configuration.version in FRAGILE_RELEASES:
        return None  # no advice could tell two such changes apart
    patch = next(one for one in FRAGILE_RELEASES if one[:3] == world.configuration.version[:3])
    edits = [{"settings": "fragile"}, {"version": patch}, {"version": next_release(world, FRAGILE_RELEASES)}]
    change(world, random, may_wait=1, **random.choice(edits))
    if command(world, *UP).code:
        return None
    names = world.configuration.names
    names = sorted(random.sample(names, random.randint(len(names) // 2 + 1, len(names))))
    for name in names:
        world.machines[name].breaks_fragile = True
    return f"etcd crashes with this change on {', '.join(names)}"


@event(2)
def the_quota_changes(world: World, random: Random) -> None:
    change(world, random, quota=random.choice([2, 3, 4]))


@event(1)
def revoke_former_is_added_alone(world: World, random: Random) -> None:
    change(world, random, revoke=True)


@event(3)
def the_release_changes(world: World, random: Random) -> None:
    version = random.choice(RELEASES)
    is_earlier = version[:3] < world.configuration.version[:3]
    change(world, random, version=version, downgrade=version[:3] if is_earlier and random.random() < 0.7 else "")


@event(2)
def a_member_is_added(world: World, random: Random) -> None:
    usable = [name for name in NAMES if world.configuration.vms or world.machines[name].power == "on"]
    free = [name for name in usable if name not in world.configuration.names]
    if free:
        name = random.choice(free)
        added = world.configuration.with_member(Declared(name, world.machines[name].key))
        change(world, random, members=added.members)


@event(2)
def a_member_is_removed(world: World, random: Random) -> None:
    if len(world.configuration.members) > 1:
        rest = world.configuration.without(random.choice(world.configuration.names))
        change(world, random, members=rest.members, pause_after=rest.pause_after)


@event(1)
def a_member_is_rebuilt(world: World, random: Random) -> None:
    member = random.choice(world.configuration.members)
    change(world, random, members=world.configuration.with_member(member._replace(rebuild=member.rebuild + 1)).members)


@event(3)
def the_authorities_are_replaced(world: World, random: Random) -> None:
    completed = world.stack.completed
    if world.stack.rollout and completed.phase == "done" and completed.generation == world.configuration.generation:
        change(world, random, generation=completed.generation + 1, revoke=random.random() < 0.2)
    for _ in range(random.randrange(3)):
        pulumi_up(world, random)


EDITS = (
    settings_change,
    a_change_pauses,
    the_release_changes,
    a_member_is_added,
    a_member_is_removed,
    a_member_is_rebuilt,
    the_authorities_are_replaced,
    what_happens_to_data_changes,
)
UNFINISHED = (
    a_restore_is_killed,
    a_rollout_is_killed,
    a_change_pauses,
    an_adoption_is_killed,
    a_destroy_is_interrupted,
)


@event(1)
def the_state_is_lost(world: World, _: Random) -> str:
    lose_state(world)
    return "the state is lost, and a new stack gets the same configuration"


def lose_state(world: World) -> None:
    for name in world.successors:  # no run would give up the previous host
        member = world.configuration.member(name)._replace(key=world.machines[name].key)
        world.configuration = world.configuration.with_member(member)
    world.stack, world.previous = Stack(world.stack.number + 1), None
    world.configuration = world.configuration._replace(adopt="", replace=False, has_neighbour=False)
    if world.neighbour:  # the administrator follows advice only for one cluster, so the new stack has no other
        world.neighbour, world.deleting_verb = None, "destroy"
    world.company_files = {}
    world.before_edit = {}


def a_new_stack_adopts_the_cluster(world: World, random: Random) -> None:
    if cluster_id := world.stack.cluster_id:
        lose_state(world)
        world.history.append("the state is lost")
        change(world, random, adopt=cluster_id)


def the_adopted_certificates_are_replaced_or_kept(world: World, random: Random) -> None:
    if world.stack.completed.adopted:
        change(world, random, replace=not world.configuration.replace)


# In other walks, only the advice after a lost state leads to an adoption.
ADOPTION_EVENTS: dict[Event, int] = {
    a_new_stack_adopts_the_cluster: 20,
    the_adopted_certificates_are_replaced_or_kept: 8,
}


# only in aimed walks: with `@event`, they would change the history of every seed


def a_wrong_host_key_is_written(world: World, random: Random) -> None:
    member = random.choice(world.configuration.members)
    world.history.append(f"a wrong host key is pasted for {member.name}")
    change(world, random, members=world.configuration.with_member(member._replace(key=member.key + 40)).members)


def certificates_of_members_are_renewed(world: World, random: Random) -> None:
    change(world, random, renewals=world.configuration.renewals + 1)


def data_are_deleted_while_etcd_runs(world: World, random: Random) -> str | None:
    name, machine = _host(world, random)
    if not machine.opened:
        return None
    machine.is_unlinked = True
    return f"the data of {name} are deleted, but etcd continues with its open files"


def the_end_of_an_adoption_is_killed_and_reverted(world: World, random: Random) -> None:
    """From the phase `sign`, start to finish the adoption or to go back, and then do the opposite."""
    if not world.stack.completed.adopted:
        a_new_stack_adopts_the_cluster(world, random)
    world.configuration = world.configuration._replace(replace=True)
    world.history.append("the configuration gets replace=True")
    for _ in range(3):
        if world.stack.completed.phase != "sign":
            command(world, *UP)
    finishes = random.choice([True, False])
    change(world, random, may_wait=1, replace=finishes)
    command(world, *UP, killed_after=random.randrange(6 * len(world.configuration.members)))
    change(world, random, replace=not finishes)


def a_revocation_is_killed_while_a_client_is_broken(world: World, random: Random) -> None:
    completed = world.stack.completed
    if world.stack.rollout and not completed.adopted:
        world.history.append(a_client_breaks(world, random))
        change(world, random, may_wait=1, generation=completed.generation + (completed.phase == "done"), revoke=True)
        command(world, *UP, killed_after=random.randrange(12 * len(world.configuration.members)))
        command(world, *UP)


# users


def authentication_changes(world: World, random: Random) -> None:
    change(world, random, authentication=random.choice([True, True, True, False, None]))


def the_rights_of_a_client_change(world: World, random: Random) -> None:
    change(world, random, authentication=True, other_client=random.choice(["", "read", "write"]))


def authentication_is_switched_by_hand(world: World, random: Random) -> str | None:
    if not world.serving:
        return None
    name = random.choice(world.serving)
    if world.machines[name].data.users.is_enabled:
        change_users(world, name, "auth disable")
        return "somebody turns authentication off"
    enable_by_hand(world, name)
    return "somebody turns authentication on, and forgets the tools"


def enable_by_hand(world: World, name: str) -> None:
    """Enable authentication with a user for every client, but none for the tools on the members."""
    for user in ("root", CLIENT, "stranger", *sorted({*map(user_of, world.nodes.values())} - {""})):
        if user not in world.machines[name].data.users.roles_of:
            change_users(world, name, f"user add --interactive=false {user}", password="theirs")
        change_users(world, name, f"user grant-role {user} root")
    change_users(world, name, "auth enable")
    close_watches(world)


def close_watches(world: World) -> None:
    """The product cannot know of a revocation by hand, so the watches that it leaves do not count."""
    for machine in world.machines.values():
        machine.watches = frozenset()


def a_user_is_replaced_by_hand(world: World, random: Random) -> str | None:
    name = random.choice(world.serving or [""])
    if not name or "other" not in world.machines[name].data.users.roles_of:
        return None
    change_users(world, name, "user delete other", "user add --no-password other", "user grant-role other root")
    return "somebody replaces the user of a client"


def maintenance(world: World, random: Random) -> None:
    _run(world, random, random.choice(["defrag", "free-space"]))


ACCOUNT_EVENTS: dict[Event, int] = {
    authentication_changes: 8,
    the_rights_of_a_client_change: 8,
    authentication_is_switched_by_hand: 6,
    a_user_is_replaced_by_hand: 3,
    maintenance: 2,
    a_new_stack_adopts_the_cluster: 2,
}


# clients


def certificates_are_renewed(world: World, random: Random) -> None:
    change(world, random, leaf=world.configuration.leaf + 1)


def a_check_is_wrong(world: World, random: Random) -> None:
    change(world, random, check="false", leaf=world.configuration.leaf + random.randrange(2))


def the_host_of_a_client_fails(world: World, random: Random) -> str | None:
    name = random.choice(sorted(world.nodes))
    if world.nodes[name].power == "lost":
        return None
    world.nodes[name].power = random.choice(["silent", "silent", "lost"])
    return f"the host {name} is {world.nodes[name].power}"


def a_client_breaks(world: World, random: Random) -> str:
    name = random.choice(sorted(world.nodes))
    world.nodes[name].is_broken = True
    return f"the client on {name} breaks"


def a_file_of_a_client_is_deleted(world: World, random: Random) -> str:
    name, file = random.choice(sorted(world.nodes)), random.choice(["ca.crt", "client.crt", "endpoints"])
    world.nodes[name].files.pop(file, None)
    return f"{file} is deleted on {name}"


def the_clients_are_renamed(world: World, random: Random) -> None:
    authentication = world.configuration.authentication or random.random() < 0.7
    suffix = random.choice(sorted({"", "-b", "-c"} - {world.configuration.suffix}))
    change(world, random, suffix=suffix, authentication=authentication)


def the_networks_change(world: World, random: Random) -> None:
    change(world, random, networks=random.choice([(), NETWORKS, WRONG_NETWORKS, WRONG_NETWORKS]))


def a_permission_has_a_typo(world: World, random: Random) -> None:
    change(world, random, authentication=True, prefix="/bd/")


def the_cas_are_revoked(world: World, random: Random) -> None:
    """Revoke in a new rotation, or in the phase that a rotation has reached."""
    completed = world.stack.completed
    if world.stack.rollout and not completed.adopted:
        change(world, random, generation=completed.generation + (completed.phase == "done"), revoke=True)


def a_rotation_pauses(world: World, random: Random) -> None:
    """Pause in any phase of a rotation. Half of the pauses are followed by a revert."""
    the_authorities_are_replaced(world, random)
    if len(world.configuration.members) > 2:
        edit = world.before_edit
        change(world, random, may_wait=0, pause_after=1)
        world.before_edit |= edit
        if random.random() < 0.5:
            an_edit_is_reverted(world, random)


# For walks whose configuration has `clients`.
CLIENT_EVENTS: dict[Event, int] = {
    certificates_are_renewed: 3,
    a_check_is_wrong: 1,
    the_host_of_a_client_fails: 5,
    a_client_breaks: 2,
    a_file_of_a_client_is_deleted: 2,
    a_member_is_added: 5,
    a_member_is_removed: 5,
    a_member_is_rebuilt: 3,
    the_authorities_are_replaced: 6,
    the_clients_are_renamed: 8,
    the_networks_change: 6,
    a_permission_has_a_typo: 2,
    the_cas_are_revoked: 4,
    a_rotation_pauses: 5,
}


# hosts


@event(2)
def the_timer_makes_a_backup(world: World, random: Random) -> str | None:
    name, _ = _host(world, random)
    return f"the timer of {name} makes a backup" if back_up(world, name) else None


@event(3)
def a_host_fails(world: World, random: Random) -> str | None:
    name, machine = _host(world, random)
    if machine.power == "lost":
        return None
    machine.power = random.choice(["off", "silent", "lost"])
    if not machine.has_power:
        machine.stop()
    return f"the host of {name} is {machine.power}"


@event(4)
def a_login_fails(world: World, random: Random) -> str:
    name, machine = _host(world, random)
    machine.set_fault(random.choice(LOGIN_FAULTS))
    if random.random() < 0.3:
        machine.stop()
    return f"the host of {name} {machine.login}, and etcd {'runs' if machine.started else 'is stopped'}"


def _most_logins_fail(world: World, random: Random) -> list[str]:
    """Return the members whose logins fail now. Their etcd keeps running."""
    all_names, fault = world.configuration.names, random.choice(LOGIN_FAULTS)
    names = sorted(random.sample(all_names, random.randint(len(all_names) // 2 + 1, len(all_names))))
    for name in names:
        world.machines[name].set_fault(fault)
    world.history.append(f"the host of each of {', '.join(names)} {fault}")
    settle(world)  # this fault ends that of a read-only disk
    return names


@event(2)
def hosts_without_login_are_replaced(world: World, random: Random) -> None:
    """The administrator takes them for lost. After the run, the logins may work again."""
    names = _most_logins_fail(world, random)[: random.randint(1, 3)]
    _move(world, random, names)
    if random.random() < 0.7:
        for name in names:
            world.machines[name].set_fault("")
        world.history.append(f"the logins of {', '.join(names)} work again")
        pulumi_up(world, random)


@event(2)
def members_move_to_other_hosts(world: World, random: Random) -> None:
    names = world.configuration.names
    moving = sorted(random.sample(names, random.randint(1, min(2, len(names)))))
    if random.random() < 0.7:
        _plan_shifts(world, random, moving)
    _move(world, random, moving)


def _move(world: World, random: Random, names: list[str]) -> None:
    if any(world.machines[name].data and name not in world.stack.members for name in names):
        return  # no run would stop the previous host, and the model has only one etcd for each member
    world.before_edit = {"members": world.configuration.members}
    for name in names:
        write_successor(world, name)
    world.history.append(f"the configuration gets other hosts for {', '.join(names)}")
    pulumi_up(world, random)


@event(2)
def a_restore_leaves_out_hosts_without_login(world: World, random: Random) -> None:
    """The administrator takes them for lost, and switches them off only after the restore has begun."""
    names = _most_logins_fail(world, random)
    others = [name for name in world.configuration.names if name not in names]
    for name in others if random.random() < 0.7 else ():
        world.machines[name].stop()
        world.history.append(f"etcd is stopped on {name}")
    settle(world)
    source, clusters = random.choice(["latest", *others]), len(world.clusters)
    command(world, "restore", "--yes", "--from", source, "--lost", ",".join(names))
    for name in names if len(world.clusters) > clusters else ():
        world.machines[name].power = "lost"
        world.machines[name].stop()


@event(4)
def hosts_change_during_a_run(world: World, random: Random) -> None:
    _plan_shifts(world, random, world.configuration.names)
    random.choice([*EDITS, pulumi_up, a_destroy_is_interrupted])(world, random)


def _plan_shifts(world: World, random: Random, names: list[str]) -> None:
    """Let a fault of one or two of these hosts begin in the next run, or begin now, and mostly end in that run."""
    for name in random.sample(names, random.randint(1, min(2, len(names)))):
        fault, begins = random.choice([*LOGIN_FAULTS, READ_ONLY_ROOT]), random.randrange(-3, 6)
        if begins < 0:
            world.machines[name].set_fault(fault)
            world.history.append(f"the host of {name} {fault}")
        if begins < -1:
            world.machines[name].stop()
            world.history.append(f"etcd is stopped on {name}")
        settle(world)
        world.shifts += (Shift(begins, name, fault), Shift(max(0, begins) + random.randint(1, 6), name, ""))


@event(1)
def a_host_comes_back(world: World, random: Random) -> str | None:
    """Its power, its login or its disk works again."""
    faulty = {name: one for name, one in world.machines.items() if not one.is_accessible or one.read_only}
    are_hypervisors_up = all(world.hypervisors[uri].is_reachable for uri in world.uris.values())
    away = [name for name, machine in faulty.items() if can_come_back(machine) and are_hypervisors_up]
    if not away:
        return None
    names = sorted(random.sample(away, random.randint(1, len(away))))
    for name in names:
        bring_back(world.machines[name])
    return f"the hosts of {', '.join(names)} are back"


@event(2)
def a_host_is_reinstalled_with_its_key(world: World, random: Random) -> str:
    name, machine = _host(world, random)
    world.machines[name] = Machine(key=machine.key)
    return f"the host of {name} is reinstalled with its previous key"


@event(2)
def a_host_is_reinstalled_with_a_new_key(world: World, random: Random) -> str:
    name, machine = _host(world, random)
    key = machine.key + 1
    world.machines[name] = Machine(key=key)
    if random.random() < 0.5:
        return f"the host of {name} is reinstalled with a new key"
    world.configuration = world.configuration.with_member(world.configuration.member(name)._replace(key=key))
    return f"the host of {name} is reinstalled, and its new key is written"


@event(1)
def most_hosts_are_reinstalled(world: World, random: Random) -> str:
    members = random.sample(world.configuration.members, len(world.configuration.members) // 2 + 1)
    for member in members:
        key = world.machines[member.name].key + 1
        world.machines[member.name] = Machine(key=key)
        world.configuration = world.configuration.with_member(member._replace(key=key))
    return f"the hosts of {', '.join(member.name for member in members)} are reinstalled, and their keys are written"


@event(1)
def etcd_is_stopped(world: World, random: Random) -> str:
    name, machine = _host(world, random)
    machine.stop()
    return f"etcd is stopped on {name}"


@event(1)
def force_new_cluster_is_left_in_a_file(world: World, random: Random) -> str | None:
    name, machine = _host(world, random)
    if not machine.running:
        return None
    machine.forced = machine.current
    return f"force-new-cluster is left in the etcd.yml of {name}"


@event(1)
def the_user_is_deleted(world: World, random: Random) -> str | None:
    name, machine = _host(world, random)
    if not machine.current:
        return None
    machine.has_user, machine.wrong_owner = False, True
    if machine.started:
        machine.start()
    return f"the user etcd is deleted on {name}"


# disks


@event(2)
def a_disk_is_not_mounted(world: World, random: Random) -> str | None:
    name, machine = _host(world, random)
    if not machine.current or machine.disk == "lost":
        return None
    machine.disk = random.choice(["unmounted", "detached", "lost"])
    machine.stop()
    if machine.disk == "lost":
        machine.erase()
    return f"{name} has booted, and its disk is {machine.disk}"


@event(2)
def a_disk_becomes_read_only(world: World, random: Random) -> str | None:
    name, machine = _host(world, random)
    if not machine.current:
        return None
    machine.set_fault(random.choice([READ_ONLY, READ_ONLY, READ_ONLY_ROOT]))
    return f"the host of {name} {machine.read_only or machine.login}"


@event(2)
def a_disk_fails(world: World, random: Random) -> str | None:
    """The host stays up with the sshd that is in its memory, but etcd is down and its data is gone."""
    name, machine = _host(world, random)
    if not machine.current:
        return None
    fault = random.choice(["rejects the key", "closes connections", READ_ONLY])
    machine.set_fault(fault)
    machine.is_beyond_repair = True
    machine.stop()
    machine.data = machine.data and machine.data._replace(damaged=True)
    return f"the disk of {name} has failed, so its host {fault}"


@event(1)
def a_disk_is_full(world: World, random: Random) -> str | None:
    name, machine = _host(world, random)
    machine.full = bool(machine.data)
    return f"the disk of {name} is full" if machine.full else None


@event(2)
def data_are_damaged(world: World, random: Random) -> str | None:
    name, machine = _host(world, random)
    machine.data = machine.data and machine.data._replace(damaged=True)
    return f"the data of {name} are damaged" if machine.data else None


@event(1)
def data_are_deleted(world: World, random: Random) -> str:
    name, machine = _host(world, random)
    machine.erase()
    if machine.started:
        machine.start()
    return f"the data of {name} are deleted"


@event(1)
def the_database_is_full(world: World, random: Random) -> str | None:
    if not world.serving:
        return None
    name = random.choice(world.serving)
    world.cluster_of(name).size = int(world.machines[name].running.settings.rpartition("-")[2]) * GIB
    return "the database has reached its quota"


# VMs


def the_image_changes(world: World, random: Random) -> None:
    vms = world.configuration.vms
    change(world, random, vms=vms._replace(image=vms.image + 1))


def the_vms_are_resized(world: World, random: Random) -> None:
    vms = world.configuration.vms
    change(world, random, vms=vms._replace(memory=vms.memory + 1))


def a_vm_is_deleted_with_its_volumes(world: World, random: Random) -> str:
    name, _ = _host(world, random)
    world.machines[name] = Machine(power="lost")
    return f"the VM of {name} is deleted with its volumes"


def the_protection_changes(world: World, random: Random) -> None:
    """The next step may delete volumes, also before a run has recorded the edit."""
    change(world, random, may_wait=0.5, protect_data=not world.configuration.protect_data)
    random.choice([a_member_is_removed, pulumi_destroy, pulumi_up])(world, random)


def pulumi_refresh(world: World, _: Random) -> None:
    command(world, "pulumi", "refresh")


def on_vms(weights: dict[Event, int]) -> dict[Event, int]:
    """The events for a configuration with `vms`. The stack has the keys and the disks of its VMs."""
    impossible = (
        a_host_is_reinstalled_with_its_key,
        a_host_is_reinstalled_with_a_new_key,
        most_hosts_are_reinstalled,
        a_wrong_host_key_is_written,
        a_disk_is_not_mounted,
        a_disk_fails,
        hosts_without_login_are_replaced,
        members_move_to_other_hosts,
        the_state_is_lost,
        the_end_of_an_adoption_is_killed_and_reverted,
        *ADOPTION_EVENTS,
    )
    own = {the_image_changes: 4, the_vms_are_resized: 5, a_vm_is_deleted_with_its_volumes: 4, pulumi_refresh: 2}
    return weights | dict.fromkeys(impossible, 0) | own | {the_protection_changes: 4}


def can_come_back(machine: Machine) -> bool:
    return machine.power != "lost" and not machine.is_beyond_repair


def write_successor(world: World, name: str) -> None:
    """Write another, empty host into the configuration. The previous one keeps running."""
    keys = [world.machine_at(place).key for place in world.places if place.name == name]
    member = world.configuration.member(name)._replace(key=(max(keys) // KEYS_PER_ADDRESS + 1) * KEYS_PER_ADDRESS)
    world.spares[Place(name, member.address)] = Machine(key=member.key)
    world.configuration = world.configuration.with_member(member)


def bring_back(machine: Machine) -> None:
    """The host answers again. If it was off, it boots."""
    machine.set_fault("")
    was_off, machine.power = machine.power == "off", "on"
    if was_off and machine.enabled:
        machine.start()
