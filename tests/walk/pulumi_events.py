"""What users do with Pulumi and with their hypervisors, besides editing keys and running `pulumi up`."""

from random import Random

from tests.walk import events
from tests.walk.commands import UP, command
from tests.walk.configuration import KEYS_PER_ADDRESS, NAMES, Declared
from tests.walk.events import EDITS, Event, change, pulumi_up
from tests.walk.laws import REFRESH, BrokenLawError
from tests.walk.program.company import sign_requests
from tests.walk.vms import Members, domain_of, update_libvirt
from tests.walk.world import Machine, World

MOST_OPERATIONS = 40  # of a run that changes all members
REPLACEABLE = ("-domain", "-root", "-install", "-preflight", "-certificate", "-rollout")
REFRESH_VMS = (*REFRESH, "--target", "**libvirt:index/domain**", "--target", "**libvirt:index/volume**")  # docs/vms.md


def the_passphrase_is_typed(world: World, random: Random) -> None:
    """The administrator types it at Pulumi's prompt from now on, until advice says to export it."""
    world.is_passphrase_typed = True
    world.history.append("the passphrase is typed from now on")
    replacements = [events.the_vms_are_resized] if world.configuration.vms else [events.members_move_to_other_hosts]
    faults = [events.a_host_fails, events.a_login_fails, events.a_disk_becomes_read_only]
    faults += [] if world.configuration.vms else [events.a_disk_fails]
    world.history += filter(None, [random.choice([*faults, *replacements, *EDITS])(world, random)])


def pulumi_is_killed_between_two_operations(world: World, random: Random) -> None:
    now = world.configuration
    edits = [{"settings": "slower"}, {"renewals": now.renewals + 1}, {"generation": now.generation + 1}]
    edits += [{"authentication": True}, {"members": now.with_member(_next_member(world)).members}]
    change(world, random, may_wait=1, **random.choice(edits))
    command(world, *UP, operations=random.randrange(MOST_OPERATIONS))


def _next_member(world: World) -> Declared:
    """Return a member that is not configured, or the last one."""
    name = next((name for name in NAMES if name not in world.configuration.names), NAMES[-1])
    return world.configuration.member(name) or Declared(name, world.machines[name].key)


def an_option_is_given(world: World, random: Random) -> None:
    """Pulumi also reads each option from a variable, so both forms must have the same result."""
    urns = sorted(one.urn for one in world.stack.resources.values() if one.name.endswith(REPLACEABLE))
    urns = [urn for urn in urns if "-authority-" not in urn]
    kinds = [[urn for urn in urns if urn.endswith(kind)] for kind in REPLACEABLE]
    replacements = [("--replace", random.choice(same)) for same in kinds if same]
    option, *value = random.choice([("--skip-preview",), *replacements])
    typed = world.copy()
    world.option_variables = {option: "".join(value) or "true"}
    world.history.append(f"the next run has {option} {''.join(value)} as a variable")
    as_variable, on_command_line = command(world, *UP), command(typed, *UP, option, *value)
    world.option_variables = {}
    if as_variable.code != on_command_line.code:
        raise BrokenLawError(f"law 5: with {option} on the command line, the result is: {on_command_line.message}")


def an_edit_meets_a_refresh(world: World, random: Random) -> None:
    """The refresh runs the program before any `pulumi up` has applied the edit. Half of the edits are reverted."""
    now = world.configuration
    rest = now.without(*now.names[1:2])
    edits = [
        {"settings": "faster", "backup": not now.backup},
        {"generation": now.generation + 1, "revoke": random.random() < 0.5},
        {"members": rest.members, "pause_after": rest.pause_after},
        {"version": events.next_release(world, events.RELEASES)},
    ]
    change(world, random, may_wait=1, **random.choice(edits))
    command(world, *REFRESH)
    if random.random() < 0.5:
        change(world, random, **world.before_edit)


def the_company_signs_the_next_cas(world: World, random: Random) -> None:
    """One run writes the requests. Some rotations revoke the previous CAs, and some are reverted."""
    completed = world.stack.completed
    if not world.stack.rollout or completed.phase != "done":
        return
    before = {"generation": world.configuration.generation, "revoke": world.configuration.revoke}
    change(world, random, may_wait=0, company=True, generation=completed.generation + 1, revoke=random.random() < 0.2)
    sign_requests(world)
    world.history.append("the company signs the requests")
    if random.random() < 0.5:
        change(world, random, may_wait=1, revoke=True)
    if world.nodes and random.random() < 0.5:
        world.history.append(events.a_client_breaks(world, random))
    for _ in range(random.randint(1, 3)):
        pulumi_up(world, random)
    if random.random() < 0.4:
        change(world, random, **before)


PULUMI_EVENTS: dict[Event, int] = {
    the_passphrase_is_typed: 4,
    pulumi_is_killed_between_two_operations: 4,
    an_option_is_given: 3,
    an_edit_meets_a_refresh: 3,
    the_company_signs_the_next_cas: 2,
}


# hypervisors


def the_uri_of_the_hypervisor_is_edited(world: World, random: Random) -> None:
    """It becomes that of another hypervisor, or of none. Some administrators refresh first."""
    vms = world.configuration.vms
    other = random.choice([number for number in (1, 2, 3) if number != vms.hypervisor])
    change(world, random, may_wait=0.3, vms=vms._replace(hypervisor=other))


def a_vm_fails_to_start(world: World, random: Random) -> None:
    for hypervisor in world.hypervisors.values():
        hypervisor.failing_starts = 1
    world.history.append("the next VM fails to start")
    random.choice([events.the_vms_are_resized, events.the_image_changes, events.a_member_is_added])(world, random)
    for hypervisor in world.hypervisors.values():
        hypervisor.failing_starts = 0


def the_hypervisor_goes_down(world: World, random: Random) -> str | None:
    """It boots again, or stays down until advice says to start it, or the administrator takes it for lost."""
    uri = next((uri for uri in world.uris.values() if world.hypervisors[uri].is_reachable), None)
    if uri is None:
        return None
    update_libvirt(world)
    hypervisor, vms = world.hypervisors[uri], world.configuration.vms
    hypervisor.power_off(Members(world))
    world.history.append("the hypervisor loses its power")
    if random.random() < 0.5:
        change(world, random, may_wait=1, vms=vms._replace(hypervisor=vms.hypervisor % 2 + 1))
        command(world, *REFRESH_VMS)
        change(world, random, may_wait=1, vms=vms)
    elif random.random() < 0.5:
        return None
    hypervisor.power_cycle(Members(world))
    return "the hypervisor boots"


def a_vm_is_changed_with_virsh(world: World, random: Random) -> str | None:
    name = random.choice(world.configuration.names)
    hypervisor = world.hypervisors.get(world.uris.get(name))
    update_libvirt(world)
    domain = hypervisor and hypervisor.is_reachable and domain_of(name, hypervisor)
    if not domain or domain.state != "running":
        return None
    changes = {
        "is paused": lambda: hypervisor.pause(domain.name, Members(world)),
        "gets more memory": lambda: hypervisor.set_memory(domain.name, domain.memory + 1024),
        "gets another disk": lambda: hypervisor.attach_disk(domain.name),
        "gets a snapshot": lambda: hypervisor.take_snapshot(domain.name, f"s{world.count()}", is_external=False),
    }
    description = random.choice(sorted(changes))
    changes[description]()
    return f"the VM of {name} {description}"


def a_member_moves_from_a_host_to_a_vm(world: World, random: Random) -> None:
    """The member is new, so that one of a cluster on VMs has an existing host."""
    now, member = world.configuration, _next_member(world)
    if member.name in {*now.names, *world.uris, *world.stack.members} or now.existing:
        return
    world.machines[member.name] = Machine(key=member.key)
    change(world, random, may_wait=1, members=now.with_member(member).members, existing=(member.name,))
    if not command(world, *UP).code:
        moved = now.with_member(member._replace(key=member.key + KEYS_PER_ADDRESS))
        change(world, random, members=moved.members, existing=())


HYPERVISOR_EVENTS: dict[Event, int] = {
    the_uri_of_the_hypervisor_is_edited: 4,
    a_vm_fails_to_start: 4,
    the_hypervisor_goes_down: 4,
    a_vm_is_changed_with_virsh: 4,
    a_member_moves_from_a_host_to_a_vm: 3,
}
