"""What an administrator does for each action of a fix. A new class of action gets a case here.

`work` returns None if the action is impossible in this world: a lost host does not come back.
"""

import hashlib
import re
import shlex
from collections.abc import Callable, Collection, Iterable
from functools import partial
from pathlib import Path

from etcd_cluster.advice import fixes
from etcd_cluster.advice.actions import (
    Again,
    BringBack,
    ByHand,
    ChangeRelease,
    Command,
    CopyFile,
    FreeSpace,
    Local,
    Mount,
    MoveAway,
    OnHost,
    Pulumi,
    RaiseKey,
    RemoveKey,
    RemoveMembers,
    RepairClient,
    ReplaceHosts,
    RevertKeys,
    SetKey,
    SwitchOff,
    Wait,
    WriteHostKey,
)
from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.stack.passphrase import EXPORT_PASSPHRASE
from tests.simulated_libvirt.virsh import run_virsh
from tests.walk.accounts import change_users
from tests.walk.client_hosts import start
from tests.walk.commands import UP, Line
from tests.walk.configuration import CLIENT_HOSTS, DB_PREFIX, Configuration, Declared, key_number
from tests.walk.connections import user_of
from tests.walk.etcd import BUG, REFUSED, is_fragile
from tests.walk.events import NETWORKS, RELEASES, WRONG_NETWORKS, bring_back, can_come_back, lose_state, write_successor
from tests.walk.new_worlds import new_world
from tests.walk.program.images import uri_of
from tests.walk.scripts import save_snapshot
from tests.walk.users import CLIENT
from tests.walk.vms import Members, update_hosts, update_libvirt
from tests.walk.world import FRAGILE_RELEASES, Machine, Restore, World

Work = Callable[[], object] | Line  # by hand, or a command
RESTORE = ("restore", "--yes", "--json")  # the administrator agrees to what the advice has named
ADOPTION_TASKS = {
    "start_former",
    "repair_former",
    "remove_former_members",
    "write_members",
    "create_other_stack",
    "end_former_restore",
    "finish_former_upgrade",
    "update_urls",
}
ADOPTION_KEYS = {"adopt", "adopted_certificates", "certificates.authority.revoke_former"}
ACCOUNT_TASKS = {"disable_auth", "grant_root", "name_clients", "delete_users", "write_passwords"}
CLIENT_TASKS = {
    "allow_client",
    "correct_access",
    "restart_client",
    "correct_client",
    "reach_members",
    "allow_kubeadm_config",
    "move_manifest_copies",
}
DESTROY_TASKS = {"repair_last_backup", "waive_last_backup", "confirm_loss", "confirm_deletion", "adopt_in_new_stack"}
HOST_TASKS = {"speed_up_host", "repair_login", "mount_for_writing", "repair_findings"}
VALUED = ("--from", "--lost")
WITHOUT_KEY = {"pause_after": {"pause_after": 0}, "company_folder": {"company": False}}
KEYS_OF_TASKS = {"keep_feature": {"keeps_gateway": True}, "skip_check": {"skipped": ("domain",)}}


def work(world: World, action: fixes.Action, line: Line) -> list[Work] | None:
    """`line` is the command that has printed the action."""
    return _client_work(world, action) if _is_of_clients(action) else _cluster_work(world, action, line)


def _cluster_work(world: World, action: fixes.Action, line: Line) -> list[Work] | None:
    match action:
        case Again():
            return [_again(line, action)]
        case Pulumi():
            return _pulumi(world, action.arguments)
        case Command():
            return _command(action.arguments)
        case Wait():
            return []
        case Local():
            return _local(world, action.command)
        case RaiseKey(key=("limits", "observe")):  # in effect, no host is slow then
            return repairs_of_hosts(world, (name for name, one in world.machines.items() if one.login == "is slow"))
        case ByHand():
            return _task(world, action, line)
        case BringBack():
            return _bring_back(world, action.members)
        case _:
            return _edit_or_work_on_hosts(world, action)


def _bring_back(world: World, names: Collection[str]) -> list[Work] | None:
    if any(not world.hypervisors[uri].is_reachable for uri in world.uris.values()):
        return start_hypervisors(world)
    machines = [world.machines[name] for name in names]
    successors = [world.machine_at(place) for name, place in world.successors.items() if name in names]
    machines += [machine for machine in successors if not machine.is_accessible]
    return [partial(bring_back, machine) for machine in machines if can_come_back(machine)] or None


def _edit_or_work_on_hosts(world: World, action: fixes.Action) -> list[Work] | None:
    match action:
        case SwitchOff() | ReplaceHosts() | OnHost() | MoveAway():
            works = [_on_host(world, action, name) for name in action.members]
        case Mount() | FreeSpace() | WriteHostKey() | CopyFile():
            works = [_on_host(world, action, action.member)]
        case _:
            works = [_edit(world, action)]
    return None if None in works else works


def _local(world: World, line: str) -> list[Work] | None:
    """Export the passphrase, or run virsh, which needs a hypervisor that is up."""

    def virsh() -> None:
        update_libvirt(world)
        code, _, errors = run_virsh(words, world.hypervisors, Members(world))
        assert code == 0, f"law 4: '{line}' fails: {errors}"
        update_hosts(world)

    if line == EXPORT_PASSPHRASE:
        return [partial(setattr, world, "is_passphrase_typed", False)]
    words = shlex.split(line)
    return [virsh] if words[2] in world.hypervisors and world.hypervisors[words[2]].is_reachable else None


def start_hypervisors(world: World) -> list[Work] | None:
    down = [one for one in world.hypervisors.values() if not one.is_reachable]
    return [partial(hypervisor.power_cycle, Members(world)) for hypervisor in down] or None


def uri_corrections(world: World) -> list[Work] | None:
    """Return the edit that takes back a typing error in the `uri`."""
    right = next((number for number in (1, 2) if uri_of(number) in world.uris.values()), 1)
    return [partial(_set, world, vms=world.configuration.vms._replace(hypervisor=right))]


def _task(world: World, action: ByHand, line: Line) -> list[Work] | None:
    if action.task in ADOPTION_TASKS:
        return _adoption_task(world, action)
    if action.task == "rename_client":
        return [partial(_rename_clients, world)]
    if action.task in KEYS_OF_TASKS:
        return [partial(_set, world, **KEYS_OF_TASKS[action.task])]
    if action.task == "read_journal":
        return _causes_in_journal(world, [world.machines[name] for name in action.members])
    if action.task == "repair_findings" and (failed := _failed_disks(world, action.members)):
        return [partial(_new_disk, world, name) for name in failed]
    if action.task in HOST_TASKS:
        vms = world.stack.vms.keys() & action.members  # the preflight has no option to start one
        return repairs_of_hosts(world, action.members or world.machines) or _bring_back(world, sorted(vms))
    if action.task in DESTROY_TASKS:
        return _destroy_task(world, action)
    return _account_task(world, action) if action.task in ACCOUNT_TASKS else _by_hand(world, action, line)


def _causes_in_journal(world: World, machines: list[Machine]) -> list[Work] | None:
    """Return the repairs that need no expert. For a crash on several hosts, the advice must name the last change."""
    suspects = [one for one in world.machines.values() if one.error == BUG and not all(map(is_fragile, one.file_sets))]
    is_named = len(suspects) > 1 and not world.is_restoring
    works = [partial(setattr, one, "breaks_fragile", False) for one in machines if one.error == BUG and not is_named]
    return works or None


def _is_of_clients(action: fixes.Action) -> bool:
    is_key = key_path(getattr(action, "key", ())).startswith("clients.")
    is_on_client_host = isinstance(action, OnHost) and action.members[0] in CLIENT_HOSTS
    return (
        is_key or is_on_client_host or isinstance(action, RepairClient) or getattr(action, "task", "") in CLIENT_TASKS
    )


def _is_denied(world: World) -> bool:
    """Return whether the log of the plain client shows that its user lacks the permission."""
    user = f"db{world.configuration.suffix}"
    answering = [machine.data.users for machine in world.machines.values() if machine.opened]
    is_denied = any(not users.allows(user, f"readwrite {DB_PREFIX}") for users in answering)
    return is_denied and "db1" in world.configuration.clients


def _access_work(world: World, action: fixes.Action) -> list[Work] | None:
    """Return the work for a client that the firewall or etcd denies. The administrator has read its log."""
    match action:
        case ByHand(task="allow_client" | "reach_members") if world.configuration.networks == WRONG_NETWORKS:
            return [partial(_set, world, networks=NETWORKS)]
        case ByHand(task="correct_access") if _is_denied(world):
            return [partial(_set, world, prefix=DB_PREFIX)]
        case ByHand(task="restart_client") | OnHost():
            node = world.nodes[action.members[0] if action.members else action.text.split()[-1]]
            has_old_user = any(one.user != user_of(node) for one in node.connections.values())
            return [partial(start, world, node)] if has_old_user else None
        case _:
            return None


def _client_work(world: World, action: fixes.Action) -> list[Work] | None:
    match action:
        case RepairClient(part="host") if world.nodes[action.host].power != "lost":
            return [partial(setattr, world.nodes[action.host], "power", "on")]
        case RepairClient(part="client") if world.nodes[action.host].is_broken:
            return [partial(setattr, world.nodes[action.host], "is_broken", False)]
        case ByHand(task="correct_client") if world.configuration.check != "check":
            return [partial(_set, world, check="check")]
        case ByHand(task="allow_kubeadm_config"):
            return [partial(_set, world, update_kubeadm_config=True)]
        case ByHand(task="move_manifest_copies"):
            return [partial(setattr, world.nodes[action.text.split()[-1]], "has_copy", False)]
        case SetKey():
            return [partial(_set, world, switch_to=action.value)]
        case RemoveKey():
            return [partial(_remove_client_host, world, action.key[-1])]
        case _:
            return _access_work(world, action)


def _remove_client_host(world: World, name: str) -> None:
    """Only a lost host is given up: any other one would be a way out of every fault."""
    assert world.nodes[name].power == "lost", f"law 4: only the removal of {name} is left"
    _set(world, clients=tuple(other for other in world.configuration.clients if other != name))


def _again(line: Line, action: Again) -> Line:
    arguments = list(line)
    for option in {*action.remove, *({*action.add} & {*VALUED})} & {*arguments}:
        place = arguments.index(option)
        del arguments[place : place + 1 + (option in VALUED)]
    return (*arguments, *action.add)


def _pulumi(world: World, arguments: Line) -> list[Work] | None:
    verb = "up" if world.neighbour else "destroy"  # with two clusters, the printed action is to remove this one
    line, as_typed = ("pulumi", *arguments), partial(setattr, world, "deleting_verb", verb)
    if arguments[0] == "destroy" and world.is_destroy_wanted:
        return [as_typed, line]
    if arguments == ("destroy",) and not world.stack.cluster_id and not world.configuration.vms:
        has_data = any(world.machines[name].good_data for name in world.stack.members)
        return None if has_data else [as_typed, partial(setattr, world, "starts_anew", True), line]
    # Otherwise the data are needed, and there is no other copy of the state.
    return [line] if arguments[0] in {"up", "refresh", "state"} else None


def _command(arguments: Line) -> list[Work] | None:
    if "--cluster" in arguments:  # every command that the administrator types gets it
        place = arguments.index("--cluster")
        arguments = arguments[:place] + arguments[place + 2 :]
    match arguments:
        case ["status"]:
            return [("status", "--json")]
        case ["restore", "--from", "FILE", *_]:
            return None  # the administrator has no file
        case ["restore", *rest]:
            return [(*RESTORE, *rest)]
        case _:
            return [arguments]


def _on_host(world: World, action: fixes.Action, name: str) -> Work | None:
    machine = world.machines[name]
    match action:
        case SwitchOff():
            return partial(_switch_off, machine)
        case ReplaceHosts():
            return partial(_replace_host, world, name)
        case MoveAway() | OnHost() if machine.is_beyond_repair and machine.power != "lost":
            return _on_failed_disk(world, action, name)
        case _ if machine.power == "lost" or (machine.is_beyond_repair and not isinstance(action, WriteHostKey)):
            return None
        case WriteHostKey():
            return partial(_write_key, world, name)
        case Mount():
            return partial(setattr, machine, "disk", "mounted") if action.empty == (machine.disk == "lost") else None
        case FreeSpace():
            return partial(setattr, machine, "full", False)
        case CopyFile():
            return partial(_copy, world, name, action.to) if machine.data and machine.disk == "mounted" else None
        case MoveAway():
            return partial(_move_away, machine, action.paths)
        case _:
            return _shell(world, name, action.command)


def _failed_disks(world: World, names: Iterable[str]) -> list[str]:
    return [name for name in names if world.machines[name].is_beyond_repair and world.machines[name].has_power]


def _new_disk(world: World, name: str) -> None:
    world.machines[name] = Machine(key=world.machines[name].key)


def _on_failed_disk(world: World, action: MoveAway | OnHost, name: str) -> Work | None:
    """Files on a failed disk cannot be moved aside, but a reinstallation on a new disk removes them too."""
    if isinstance(action, MoveAway):
        return partial(_new_disk, world, name)
    return _nothing if action.command.startswith("systemctl disable") else None


def _shell(world: World, name: str, command: str) -> Work | None:
    machine = world.machines[name]
    match command.split():
        case ["systemctl", "disable", "--now", "etcd", *_]:
            return partial(_disable, machine)
        case ["systemctl", "disable", "etcd", "&&", "systemctl", "poweroff"]:
            return lambda: (_disable(machine), _switch_off(machine))
        case ["systemctl", "start", *_]:
            return machine.start
        case ["systemctl", "stop", *_]:
            return machine.stop
        case ["sed", "-i", *_] if "force.new.cluster" in command:
            return partial(setattr, machine, "forced", None)
        case ["/opt/etcd/check/snapshot", _]:
            return _nothing if machine.opened else None  # `_copy` reads the data
        case _:
            raise NotImplementedError(f"tests/walk/actions.py cannot run '{command}'")


def _by_hand(world: World, action: ByHand, line: Line) -> list[Work] | None:
    match action.task:
        case "stop_clients" | "set_backup_password":  # the model has no passwords
            return []
        case "repair_virsh":
            return start_hypervisors(world)
        case "add_former_members":
            return [partial(_add_member, world, name) for name in action.members]
        case "choose_source":
            is_new = "--from" in line and "latest" not in line and any(one.backups for one in world.machines.values())
            return [_again(line, Again(add=("--from", "latest")))] if world.store and is_new else None
        case "correct_change" | "correct_configuration":
            return _correction(world, is_recorded=action.task == "correct_configuration")
        case "create_from_backup":
            is_gone = not any(world.machines[name].good_data for name in world.configuration.names)
            return [partial(_new_stack, world), UP, RESTORE] if is_gone and world.store else None
        case "correct_addresses" | "destroy_other_stack" | "import_state" | "find_data" | "finish_restore_by_hand":
            return None  # the condition of its way is never true in a walk
        case "set_ssh_address":
            return None  # SSH and etcd have the same address
        case "restore_by_hand" | "take_snapshot" | "choose_backup":
            return None  # no walk needs an expert
        case _:
            raise NotImplementedError(f"tests/walk/actions.py has no task {action.task}")


def _correction(world: World, *, is_recorded: bool) -> list[Work] | None:
    """Return the edit that removes a bad value. One that `is_recorded` may be gone from the file already."""
    if _is_fragile(world):
        return [partial(_apply, world, world.configuration, _before_fragile(world.configuration))]
    is_on_host = is_recorded and any(machine.error == REFUSED for machine in world.machines.values())
    return [partial(_set, world, settings="plain")] if is_on_host or world.configuration.settings == "refused" else None


def repairs_of_hosts(world: World, names: Iterable[str]) -> list[Work] | None:
    """Return the work that ends the faults of logins and file systems on these hosts, or None if there is none."""
    faulty = [one for one in map(world.machines.get, names) if (one.login or one.read_only) and can_come_back(one)]
    return [partial(machine.set_fault, "") for machine in faulty] or None


def _adoption_task(world: World, action: ByHand) -> list[Work] | None:
    match action.task:
        case "start_former" | "repair_former":
            return _repair_by_hand(world)
        case "remove_former_members":
            return [partial(_remove_by_hand, world, action.members)]
        case "write_members":
            return _write_members(world)
        case "create_other_stack":
            return [partial(lose_state, world)]
        case _:
            return None  # that stack is lost, and all URLs have addresses


def _destroy_task(world: World, action: ByHand) -> list[Work] | None:
    match action.task:
        case "repair_last_backup":
            return [partial(setattr, world, "is_project_read_only", False)] if world.is_project_read_only else None
        case "waive_last_backup":
            return [partial(setattr, world, "is_last_backup_waived", True)]
        case "confirm_loss":
            return [partial(setattr, world, "is_loss_confirmed", True)]
        case "confirm_deletion":
            return [partial(setattr, world, "is_deletion_confirmed", True)]
        case _ if world.configuration.vms:
            return None  # the model cannot turn VMs into existing hosts
        case _:
            cluster = world.clusters[int(world.stack.cluster_id, 16)]
            all_run = all(map(world.has_quorum, cluster.entries))
            return [partial(lose_state, world), UP] if all_run else None


def _account_task(world: World, action: ByHand) -> list[Work] | None:
    """The administrator does not have the password of root, unless he adopts the cluster."""
    name = next((name for name in world.configuration.names if world.has_quorum(name)), None)
    if name is None or action.task == "disable_auth":
        return None
    users = world.machines[name].data.users
    match action.task:
        case "grant_root":
            user = re.search(r"etcdctl user add (\S+)", action.text)[1]
            requests = [f"user add --no-password {user}", f"user grant-role {user} root"]
        case "name_clients" if "each of them" not in action.text:
            requests = []
        case "name_clients":
            is_missing = "other" in users.roles_of and not world.configuration.other_client
            return [partial(_set, world, other_client="read")] if is_missing else None
        case "delete_users":
            named = {"root", "admin", CLIENT, "other", *(f"{one}-tools" for one in world.configuration.names)}
            requests = [f"user delete {user}" for user in users.roles_of.keys() - named]
        case "write_passwords" if "clients.third" in action.text:
            return [partial(_set, world, kept_password=users.passwords["third"])]
        case _:  # the client and the configuration get the same password
            requests = ["user delete other", "user add --interactive=false other"]
    return [partial(change_users, world, name, *requests, password="secret")]


def _repair_by_hand(world: World) -> list[Work] | None:
    """What an administrator can do for members without this program; None if that changes nothing."""
    machines = [world.machines[name] for name in world.configuration.names]
    stopped = [one for one in machines if one.good_data and one.identity and one.disk != "lost" and not one.running]
    repairable = [one for one in stopped if not one.error or one.full or one.wrong_owner]
    return [partial(_repair_host, machine) for machine in repairable if machine.has_power] or None


def _repair_host(machine: Machine) -> None:
    machine.disk, machine.full, machine.has_user, machine.wrong_owner = "mounted", False, True, False
    machine.start()


def _remove_by_hand(world: World, names: tuple[str, ...]) -> None:
    for name in names:
        world.clusters[int(world.configuration.adopt, 16)].entries.pop(name, None)


def _write_members(world: World) -> list[Work] | None:
    names = world.clusters[int(world.configuration.adopt, 16)].entries
    members = tuple(Declared(name, world.machines[name].key) for name in sorted(names))
    is_written = {(one.name, one.address) for one in members} == {
        (one.name, one.address) for one in world.configuration.members
    }
    return None if is_written else [partial(_set, world, members=members)]


def _with_adoption_key(now: Configuration, action: SetKey | RemoveKey) -> Configuration:
    if action.key == ("adopt",):
        return now._replace(adopt=getattr(action, "value", ""))
    if action.key == ("adopted_certificates",):
        return now._replace(replace=True)
    return now._replace(revoke=isinstance(action, SetKey))


def _edit(world: World, action: fixes.Action) -> Work | None:
    now = world.configuration
    if isinstance(action, RevertKeys) and _is_fragile(world) and not action.values and action.keys != (("members",),):
        good = _before_fragile(now, action.keys)
        if good != now:
            return partial(_apply, world, now, good)
    if isinstance(action, RevertKeys) and action.keys in {(("settings",),), (("release",),)} and not action.values:
        is_crashing = any(machine.error in {BUG, REFUSED} for machine in world.machines.values())
        if (
            is_crashing and not _is_fragile(world) and now.settings != "refused"
        ):  # a later edit has replaced that value already
            return partial(_apply, world, now, now)
    if action == RevertKeys(keys=(("release",), ("settings",))) and (unchanged := _before_pause(world)):
        return partial(_apply, world, now, unchanged)
    is_of_adoption = key_path(getattr(action, "key", ())) in ADOPTION_KEYS
    edited = (
        _with_adoption_key(now, action)
        if is_of_adoption
        else _with_named_value(now, action) or _edited(now, world.previous, action)
    )
    return None if edited is None or not edited.members else partial(_apply, world, now, edited)


def _before_pause(world: World) -> Configuration | None:
    """Return the configuration with the release and settings that the waiting members still have."""
    now = world.configuration
    for name in world.serving:
        files = world.machines[name].current
        unchanged = now._replace(version=files.release, settings=files.settings.rpartition("-")[0])
        if unchanged != now:
            return unchanged
    return None


def _is_fragile(world: World) -> bool:
    """Return whether the configured release or settings crash on some host."""
    is_broken = any(machine.breaks_fragile for machine in world.machines.values())
    return is_broken and _before_fragile(world.configuration) != world.configuration


def _before_fragile(now: Configuration, keys: tuple[Place, ...] = ()) -> Configuration:
    """Return the configuration with these keys, or all, as they were before the change that crashes."""
    if now.settings == "fragile" and (not keys or ("settings",) in keys):
        now = now._replace(settings="plain")
    if now.version in FRAGILE_RELEASES and (not keys or ("release",) in keys):
        now = now._replace(version=RELEASES[FRAGILE_RELEASES.index(now.version)])
    return now


def _with_named_value(now: Configuration, action: fixes.Action) -> Configuration | None:
    """The administrator writes the value that the advice names, and not the one that he remembers."""
    named = (getattr(action, "values", ()) or [action])[-1]
    match isinstance(named, SetKey) and named.key:
        case ["members", name, "rebuild"]:
            return now.with_member(now.member(name)._replace(rebuild=int(named.value))) if now.member(name) else now
        case ["members", name, "host_key"]:
            key = key_number(name, named.value)
            return now.with_member((now.member(name) or Declared(name))._replace(key=key))
        case ["certificates", "authority", "generation"]:
            return now._replace(generation=int(named.value))
        case ["hypervisors", _, "uri"]:
            return now._replace(vms=now.vms._replace(hypervisor=int(re.search(r"hv(\d)", named.value)[1])))
        case ["machine", "protect_data"]:
            return now._replace(protect_data=named.value == "true")
        case ["release", "version"]:
            return now._replace(version=named.value, downgrade=now.downgrade * named.value.startswith(now.downgrade))
    return None


def _edited(now: Configuration, previous: Configuration | None, action: fixes.Action) -> Configuration | None:
    match action, getattr(action, "key", ()):
        case RaiseKey(), ["members", name, "rebuild"]:
            member = now.member(name)  # `status` does not know that it was just removed
            return now.with_member(member._replace(rebuild=member.rebuild + 1)) if member else now
        case RaiseKey() | SetKey(), ["settings", "quota"]:
            return now._replace(quota=now.quota + 1)
        case RemoveKey(), [*_, "pause_after" | "company_folder" as key]:
            return now._replace(**WITHOUT_KEY[key])
        case SetKey(), ["authentication"]:
            return now._replace(authentication=action.value == "true")
        case SetKey(), ["probe"]:
            return now  # it is never false
        case SetKey(), ["release", "downgrade"]:
            return now._replace(downgrade=action.value)
        case RemoveMembers(), _:
            return now.without(*action.members)
        case ChangeRelease(), _:
            version = action.version or max(one for one in RELEASES if one.startswith(action.minor))
            return now._replace(version=version, downgrade=now.downgrade if now.downgrade == action.minor else "")
        case RevertKeys(), _:
            reverted = previous and _reverted(now, previous, action.keys)
            # The release may have been restored by an earlier advice, and only the stack does not know it yet.
            return None if reverted == now and action.keys != (("release",),) else reverted
        case _:
            raise NotImplementedError(f"tests/walk/actions.py cannot {action}")


def _reverted(now: Configuration, previous: Configuration, keys: tuple[Place, ...]) -> Configuration:
    for key in keys:
        match key:
            case ["release"]:
                now = now._replace(version=previous.version, downgrade=previous.downgrade)
            case ["settings"]:
                now = now._replace(settings=previous.settings)
            case ["image" | "machine" | "hypervisors", *_]:
                now = now._replace(vms=previous.vms)
            case [*_, "company_folder"]:
                now = now._replace(company=previous.company)
            case ["members"]:
                now = now._replace(members=previous.members)
            case ["members", name]:
                now = now.with_member(member) if (member := previous.member(name)) else now.without(name)
    return now if keys else previous._replace(generation=now.generation, clients=now.clients, renewals=now.renewals)


def _apply(world: World, before: Configuration, edited: Configuration) -> None:
    """Writes only what this action changes: other actions of the same way may have edited the configuration."""
    changed = {key: value for key, value in edited._asdict().items() if value != getattr(before, key)}
    if members := changed.pop("members", None):
        world.configuration = world.configuration.without(*({*before.names} - {*edited.names}))
        for member in {*members} - {*before.members}:
            world.configuration = world.configuration.with_member(member)
    _set(world, **changed)


def _set(world: World, **keys: object) -> None:
    world.configuration = world.configuration._replace(**keys)


def _rename_clients(world: World) -> None:
    """Give the clients with hosts new names, and do without the one that has none if it was removed before."""
    is_removed = "other" in world.stack.outputs.get("removed_clients", ())
    _set(world, suffix=f"-n{world.count()}", other_client="" if is_removed else world.configuration.other_client)


def _add_member(world: World, name: str) -> None:
    world.configuration = world.configuration.with_member(Declared(name, world.machines[name].key))


def _write_key(world: World, name: str) -> None:
    if member := world.configuration.member(name):
        world.configuration = world.configuration.with_member(member._replace(key=world.machines[name].key))


def _replace_host(world: World, name: str) -> None:
    """The new host gets the address of the previous one. If that still runs, this happens only during the run."""
    machine, is_recorded = world.machines[name], name in world.stack.members.keys() & world.configuration.names
    if machine.has_power and machine.is_beyond_repair and is_recorded:
        write_successor(world, name)
        return
    world.machines[name] = Machine(key=world.machines[name].key + 1)
    _write_key(world, name)


def _new_stack(world: World) -> None:
    lose_state(world)
    if world.configuration.vms:
        empty = new_world(world.configuration)
        world.machines, world.hypervisors, world.uris, world.spares = empty.machines, empty.hypervisors, {}, {}
        return
    for name in world.configuration.names:
        _switch_off(world.machines[name])
        _replace_host(world, name)


def _switch_off(machine: Machine) -> None:
    machine.power = "lost"
    machine.stop()


def _disable(machine: Machine) -> None:
    machine.stop()
    machine.enabled = False


def _move_away(machine: Machine, paths: tuple[str, ...]) -> None:
    for path in paths:
        match path.removeprefix("/opt/etcd/"):
            case "data/member":
                machine.archive() if machine.disk == "mounted" else None
            case "identity.json":
                machine.identity = ""
            case "initial.yml":
                machine.initial = ""
            case "restore":  # the previous data are in another directory, and stay
                machine.archived += (machine.restore.previous,) if machine.restore.previous else ()
                machine.restore = Restore()
            case _:
                raise NotImplementedError(f"tests/walk/actions.py cannot move {path} away")


def _copy(world: World, name: str, to: str) -> None:
    """Copies a snapshot or the database to the operator's machine. In damaged data, only the log is damaged."""
    content = save_snapshot(world, world.machines[name].data._replace(damaged=False))
    Path(to).write_bytes(content)
    world.files[to] = hashlib.sha256(content).hexdigest()


def _nothing() -> None:
    """Work that changes nothing in the model."""
