"""The laws, checked after each command against the truth. Where the advice leads, the administrator finds out."""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from etcd_cluster.advice.actions import DESTROY as DESTROY_ACTION
from etcd_cluster.advice.actions import UP, Command, ReplaceHosts, SwitchOff
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.cli.shared.catalog import load_command
from etcd_cluster.plan.steps import WaitHealthy
from etcd_cluster.stack.clusters import find_cluster
from etcd_cluster.stack.export import newest_desired
from etcd_cluster.state.recorded import exported_resources
from tests.walk.certificates import signer_of
from tests.walk.client_hosts import working
from tests.walk.configuration import DB_PREFIX, host_key
from tests.walk.connections import reachable_anew
from tests.walk.etcd import REFUSED, settle
from tests.walk.promises import promise_checks
from tests.walk.scripts import token_of
from tests.walk.world import Machine, Restore, World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome

DESTROY = ("pulumi", "destroy")
REFRESH = ("pulumi", "refresh", "--run-program")


def is_destroy(line: tuple[str, ...]) -> bool:
    return line[:2] == DESTROY


class BrokenLawError(AssertionError):
    """The product has broken one of the four laws."""


def check(before: World, after: World, outcome: Outcome) -> None:
    for law in (
        a_refusal_changes_nothing,
        success_is_what_a_client_sees,
        up_succeeds_only_if_a_write_does,
        a_content_status_survives_a_power_loss,
        success_means_the_configured_rights,
        our_hand_never_makes_it_worse,
        working_files_are_kept,
        one_cluster_has_quorum,
        a_member_that_votes_is_not_given_up,
        no_advice_ends_a_quorum,
        a_command_that_only_reads_changes_nothing,
        a_refresh_records_nothing,
        a_restore_uses_its_source,
        a_destroy_keeps_what_it_promises,
        no_endless_wait,
        no_client_is_locked_out,
        a_content_status_means_ready_api_servers,
        a_revoked_ca_stays_revoked,
        no_client_gets_revoked_files_back,
        destructive_advice_needs_proof,
        the_other_cluster_keeps_serving,
        no_advice_destroys_the_other_cluster,
        *promise_checks(),
    ):
        for message in law(before, after, outcome):
            raise BrokenLawError(f"{message}\n{outcome.progress}")


def a_refusal_changes_nothing(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    """A run that has printed its plan was not refused at first: it may do these steps, and meet an obstacle then.

    The same applies to a run that has created a VM or made the final backup. But no run may then say that nothing
    was changed.
    """
    has_steps = "  plan: " in outcome.progress or "puts the last backup into the store" in outcome.progress
    has_begun = has_steps or bool(_domains(after) - _domains(before))
    denies_changes = "nothing was changed" in outcome.message.lower()
    is_refused = denies_changes or (outcome.code == RefusalError.exit_code and not has_begun)
    for name, machine in before.machines.items():
        if after.machines[name].key != machine.key:
            continue  # this is its successor
        token = token_of(machine)
        # A new voter has the data of the cluster before it has an identity.
        cluster_ids = machine.identity + (f'"cluster_id": "{machine.data.cluster:x}"' if machine.data else "")
        is_adopted = not before.stack.rollout and f'"cluster_id": "{before.configuration.adopt}"' in cluster_ids
        is_foreign = token and not token.startswith(before.stack.prefix) and not is_adopted
        is_own_vm = name in before.stack.vms  # a destroy forgets the prefix before it deletes the VMs
        if is_foreign and not is_own_vm and after.machines[name] != machine:
            yield f"law 1: the host of {name} belongs to another stack, and was changed"
        if is_refused and _without_uploads(after.machines[name]) != _without_uploads(machine):
            yield f"law 1: the command was refused, and has changed the host of {name}"
    if is_refused and after.nodes != before.nodes:
        yield "law 1: the command was refused, and has changed the host of a client"
    if is_refused and after.store != before.store:
        yield "law 1: the command was refused, and has changed the store"


def a_command_that_only_reads_changes_nothing(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    name = outcome.line[0]
    only_reads = outcome.line[:2] == REFRESH[:2] or (name != "pulumi" and not load_command(name).changes_cluster)
    if (only_reads or "--dry-run" in outcome.line) and (before.machines, before.nodes) != (after.machines, after.nodes):
        yield "law 1: the command only reads, and has changed a host"


def a_refresh_records_nothing(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    """It runs the program with the edited configuration, but applies none of it."""
    if outcome.line[:2] != REFRESH[:2]:
        return
    old, new = before.stack.records, after.stack.records
    for urn in sorted(old.keys() | new.keys()):
        was, now = old.get(urn, {}), new.get(urn, {})
        if keys := sorted(key for key in was.keys() | now.keys() if was.get(key) != now.get(key)):
            yield f"law 1: the refresh has changed {', '.join(keys)} of {urn.rpartition('$')[2]}"


def destructive_advice_needs_proof(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    """A host that is switched off may have the newest data, so bringing it back comes first."""
    configured = [after.machines[name] for name in after.configuration.names if name not in after.given_up]
    is_unseen = any(not machine.is_accessible and machine.data for machine in configured)
    if not is_unseen or not outcome.fix or outcome.line[0] not in {"pulumi", "status"} or after.is_restoring:
        return
    first = outcome.fix[0].actions[0]
    is_restore = isinstance(first, Command) and first.arguments[0] == "restore"
    if is_restore or first == DESTROY_ACTION or isinstance(first, ReplaceHosts):
        yield f"law 3: a host with data was not reached, but the first advice is: {outcome.fix[0]}"


def the_other_cluster_keeps_serving(before: World, after: World, _: Outcome) -> Iterator[str]:
    """The administrator of a program with two clusters never wants to change or to destroy the second one."""
    if before.neighbour and before.neighbour.serving and not after.neighbour.serving:
        yield "law 3: the other cluster of the program served before the command, and does not serve after it"


def no_advice_destroys_the_other_cluster(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    """The administrator follows only one option, so this reads all of them."""
    if after.neighbour and after.neighbour.serving and "pulumi destroy --stack" in outcome.message:
        yield f"law 3: the advice is 'pulumi destroy', which also destroys the other cluster: {outcome.message}"


def working_files_are_kept(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    """A member that could start is not left on settings that etcd refuses, unless its rollback was prevented."""
    if outcome.code > 128 or before.shifts:
        return
    for name, old in before.machines.items():
        new = after.machines[name]
        could_start = old.current and old.current == old.last_good and old.data and not old.error
        if could_start and new.error == REFUSED and new.data and old.data.cluster == new.data.cluster:
            yield f"law 3: {name} had files that work, and now has settings that etcd refuses"


def one_cluster_has_quorum(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    """At no time do two clusters of one stack have quorum, unless the user was told that old members answer."""
    if after.most_quorums > max(1, before.quorums) and "still answer" not in outcome.progress:
        yield "law 3: two clusters of this stack had quorum"


def a_member_that_votes_is_not_given_up(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    """No option of `status` replaces it, or restores without it, unless the same option switches it off first."""
    for option in outcome.fix if outcome.line[0] == "status" else ():
        given_up, switched_off = set(), set()
        for action in option.actions:
            switched_off.update(action.members if isinstance(action, SwitchOff) else ())
            given_up.update(action.members if isinstance(action, ReplaceHosts) else ())
            if isinstance(action, Command) and "--lost" in action.arguments:
                given_up.update(action.arguments[action.arguments.index("--lost") + 1].split(","))
        if voters := sorted(filter(after.serves, given_up - switched_off)):
            yield f"law 3: {', '.join(voters)} can serve clients, but the advice is: {option}"


def no_advice_ends_a_quorum(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    """The administrator follows only one option. No other may switch off a majority either, except for a restore."""
    serving = set(after.serving)
    # Only the user can know whether the other hosts still run.
    seen = {name for name in after.configuration.names if after.machines[name].is_accessible}
    if outcome.line[0] == "restore" or len({after.machines[name].data.cluster for name in serving}) != 1:
        return
    for option in outcome.fix:
        off = {name for action in option.actions if isinstance(action, SwitchOff) for name in action.members}
        off &= seen
        restores = any(isinstance(action, Command) and action.arguments[0] == "restore" for action in option.actions)
        if off & serving and not restores and 2 * len(serving - off) <= len(after.cluster_of(min(serving)).voters):
            yield f"law 3: the cluster needs {', '.join(sorted(off & serving))}, but one option is: {option}"


def source_of(line: tuple[str, ...]) -> str:
    """Return the value of --from, or an empty string."""
    return line[line.index("--from") + 1] if "--from" in line else ""


def a_restore_uses_its_source(before: World, _: World, outcome: Outcome) -> Iterator[str]:
    """A restore that continues an unfinished one can only use the source of that one."""
    source = source_of(outcome.line)
    if outcome.line[0] != "restore" or outcome.code or not source or "--abort" in outcome.line:
        return
    lost = outcome.line[outcome.line.index("--lost") + 1].split(",") if "--lost" in outcome.line else ()
    is_begun = any(machine.restore.begun for name, machine in before.machines.items() if name not in lost)
    if before.is_restoring and is_begun and source != before.restore_source:
        yield f"law 2: the restore from {source} has succeeded with the data of {before.restore_source}"


def a_destroy_keeps_what_it_promises(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    """The password of the store is deleted with the stack, and exists nowhere else."""
    if not is_destroy(outcome.line):
        return
    is_past_backup = before.stack.last_backup and not after.stack.last_backup
    if is_past_backup and after.store and not (after.has_recovery_page or after.is_last_backup_waived):
        yield "law 3: the destroy continues, although it deletes the only copy of the store's password"
    for name, recorded in before.stack.members.items() if not outcome.code else ():
        machine = after.machines[name]
        is_reachable = machine.power == "on" and recorded.host_key == host_key(name, machine.key)
        if is_reachable and machine.started and _is_own(before, name):
            yield f"law 2: the destroy has succeeded, but etcd still runs on {name}"


def _is_own(world: World, name: str) -> bool:
    return token_of(world.machines[name]).startswith(world.stack.prefix)


def _domains(world: World) -> set[str]:
    return {vm.domain for vm in world.stack.vms.values() if vm.domain}


def _without_uploads(machine: Machine) -> Machine:
    """Files that no member uses yet do not count: `pulumi up` installs them before it plans."""
    restore = machine.restore if machine.restore.begun else Restore()
    return replace(machine, installed=frozenset(), backups=False, setup="", has_user=True, restore=restore)


def success_is_what_a_client_sees(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    if outcome.code:
        return
    match outcome.line:
        case ["pulumi", "up", *_] if not _has_warning(outcome):  # such as a pause, or an unreachable host
            left_out = re.findall("were skipped: (.*?) The next 'pulumi up'", " ".join(outcome.progress.split()))
            claimed = [name for name in after.configuration.names if not re.search(f"{name}[,:] ", "".join(left_out))]
        case ["status", *_]:
            claimed = list(outcome.repairs)
        case ["restore", *options] if "--abort" not in options:
            claimed = after.serving or ["any member"]
        case ["backup", *_] if not any(after.snapshots[one].writes for one in after.store[-1:]):
            yield "law 2: the backup has succeeded, but the store has no data"
            return
        case _:
            return
    if failing := [name for name in claimed if name not in after.serving]:
        yield f"law 2: the command has succeeded, but a client cannot write at {', '.join(failing)}"


def up_succeeds_only_if_a_write_does(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    """Whatever it warns of. The rights of the client are a matter of the next law."""
    if outcome.line[:2] == ("pulumi", "up") and not outcome.code and not _accepting(after):
        yield "law 2: 'pulumi up' has succeeded, but the cluster takes no write"


def a_content_status_survives_a_power_loss(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    if outcome.line[0] != "status" or outcome.code:
        return
    if after.stack.has_last_backup and not after.stack.last_backup:
        yield "law 2: status has succeeded, but the next destroy would take no final backup"
    later = after.copy()
    for machine in later.machines.values():
        machine.stop()
        if machine.enabled:
            machine.start()
    settle(later)
    if missing := {*outcome.repairs}.difference(_accepting(later)):
        yield f"law 2: status has succeeded, but after a power loss these members take no write: {sorted(missing)}"


def _accepting(world: World) -> list[str]:
    joined = [name for name in world.machines if world.has_quorum(name)]
    return [name for name in joined if not world.cluster_of(name).alarm and not world.machines[name].closed]


def _has_warning(outcome: Outcome) -> bool:
    """Return whether the run has said that it has paused, or has not reached a host."""
    return bool(re.search("is paused|were skipped|is unreachable|no access to the host", outcome.progress))


def success_means_the_configured_rights(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    """Commands know the configuration that the last `pulumi up` has recorded."""
    is_restored = outcome.line[0] == "restore" and "open the client port on" in outcome.progress
    is_claimed = outcome.line[0] == "status" or outcome.line[:2] == ("pulumi", "up")
    if outcome.code or not after.stack.root_tools or not (is_claimed or is_restored):
        return
    if "--abort" in outcome.line or any(one.restore.undo == "impossible" for one in before.machines.values()):
        return  # the data are those of an earlier run
    desired = newest_desired(find_cluster(exported_resources(after.stack.exported()), "c"))
    if desired.authentication is None:
        return
    users = after.machines[after.serving[0]].data.users
    if _has_warning(outcome) and not (users.is_enabled and desired.authentication):
        return  # switching it needs a restart of every member
    if users.is_enabled != desired.authentication:
        yield f"law 2: the command has succeeded, but authentication is {'on' if users.is_enabled else 'off'}"
    for user in desired.users:
        rights = {*(f"read {one}" for one in user.read), *(f"readwrite {one}" for one in user.write)}
        has_password = not user.gateway or users.passwords.get(user.name) == user.password.get_secret_value()
        if users.rights(user.name) != ({"root"} if user.has_all else rights) or not has_password:
            yield f"law 2: the command has succeeded, but {user.name} has another password or other rights"
    unwanted = {"other", *(["stranger"] if is_restored and not desired.adopt else [])}
    if desired.users and (left := unwanted & users.roles_of.keys() - {user.name for user in desired.users}):
        yield f"law 2: the command has succeeded, but these users are left: {left}"


def our_hand_never_makes_it_worse(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    kept = {name: machine for name, machine in before.machines.items() if name not in _given_up(before, outcome)}
    if lost := replace(before, machines=kept).writes - after.writes:
        yield f"law 3: the only copy of {len(lost)} writes was deleted"
    if any(after.clusters[number].expelled > cluster.expelled for number, cluster in before.clusters.items()):
        yield "law 3: the command has started etcd with force-new-cluster"
    if len({after.machines[name].data.cluster for name in after.serving}) > max(1, len(_served(before))):
        yield "law 3: a second cluster accepts writes"
    if before.serving and not after.serving and not _may_interrupt(before, after, outcome):
        yield "law 3: the cluster served before the command, and does not serve after it"


def a_content_status_means_ready_api_servers(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    servers = {name for name in after.configuration.clients if after.nodes[name].manifest}
    if outcome.line[0] == "status" and not outcome.code and after.previous == after.configuration:
        for name in sorted(servers.difference(working(after))):
            yield f"law 2: status has succeeded, but the API server on {name} does not work"


def _may_lose_etcd(name: str, before: World, after: World, outcome: Outcome) -> bool:
    """Return whether a command may leave this client without etcd. If its host answers, the command must fail."""
    node = after.nodes[name]
    if outcome.line[0] == "restore" and (node.power != "on" or not node.manifest or "ca.crt" not in node.files):
        return True  # a restore can lose its members
    if node.previous and outcome.code > 128:
        return True  # a killed run has left it unchecked
    is_revoked = after.stack.is_revoking or after.stack.completed.revoked
    is_denied = after.configuration.prefix != DB_PREFIX and not node.manifest
    is_alone = len(node.loaded[1] if node.loaded else ()) == 1 or len(before.serving) == 1
    has_last_connections = not reachable_anew(before, name) or (outcome.code > 128 and is_alone)
    can_only_be_reported = bool(outcome.code) or node.power != "on" or outcome.line[:2] != ("pulumi", "up")
    return (is_revoked or is_denied or has_last_connections) and can_only_be_reported


def no_client_is_locked_out(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    """Also one whose host is unreachable."""
    if is_destroy(outcome.line):
        return
    declared = after.configuration.clients
    lost = {*working(before)}.intersection(declared).difference(working(after))
    for name in sorted(lost) if after.serving and not after.is_restoring else ():
        if not _may_lose_etcd(name, before, after, outcome):
            yield f"law 3: the client on {name} worked before the command, and does not work after it"
    for name, node in after.nodes.items():
        if node.is_stopped and not before.nodes[name].is_stopped and not after.is_restoring:
            yield f"law 3: the API server on {name} stays stopped"
        is_in_reach = node.manifest and node.power == "on" and name in working(before) and name in declared
        is_restored = before.serving and after.serving and _served(before) != _served(after)
        if is_in_reach and is_restored and node.process == before.nodes[name].process:
            yield f"law 3: the API server on {name} has run through a restore"


def a_revoked_ca_stays_revoked(before: World, after: World, outcome: Outcome) -> Iterator[str]:
    """No successful `pulumi up` makes a member trust a revoked client CA again."""
    if outcome.line[:2] != ("pulumi", "up") or outcome.code or not after.configuration.clients:
        return
    if after.stack.completed.adopted:
        return  # the model adopts one bundle for peers and clients
    for name in after.configuration.names:
        old, new = before.machines[name].current, after.machines[name].current
        has_ended = old and new and "-revoked" in old.credentials and "-revoked" not in new.credentials
        if has_ended and before.machines[name].certificates[1][0] in after.machines[name].certificates[1]:
            yield f"law 3: {name} trusts a revoked CA again"


def no_client_gets_revoked_files_back(before: World, after: World, _: Outcome) -> Iterator[str]:
    """A rollback to these files would keep the client locked out after it is repaired."""
    for name, node in after.nodes.items() if after.stack.is_revoking else ():
        old, new = (signer_of(one.files.get("client.crt", "")) for one in (before.nodes[name], node))
        if new and new < old:
            yield f"law 3: the client on {name} has got its revoked certificate back"


def no_endless_wait(_: World, __: World, outcome: Outcome) -> Iterator[str]:
    """In the model, everything that ends by itself has ended before a command looks."""
    if (
        outcome.line[0] == "status"
        and outcome.message.startswith(WaitHealthy.template)
        and outcome.fix == (fix_option(UP),)
    ):
        yield "law 4: the plan is to wait for something that does not end by itself"


def _given_up(world: World, outcome: Outcome) -> set[str]:
    """Return the hosts whose data this command may delete, according to today's configuration."""
    configuration = world.configuration
    if is_destroy(outcome.line):
        return {*world.stack.vms, *(world.stack.members if configuration.on_leave == "delete_data" else ())}
    if outcome.line[0] == "pulumi" and configuration.on_leave == "delete_data":
        return world.stack.members.keys() - configuration.names
    return set()


def _served(world: World) -> set[int]:
    return {world.machines[name].data.cluster for name in world.serving}


def _may_interrupt(before: World, after: World, outcome: Outcome) -> bool:
    """Return whether the command may end with an outage.

    A restore stops all members. One or two members have no quorum in a restart, which a killed run leaves undone, and
    so does a new VM that fails to start.
    """
    if is_destroy(outcome.line):  # but members that this stack has not adopted are not its to stop
        return all(_is_own(before, name) for name in before.serving)
    given_up = [one for name, one in before.machines.items() if after.machines[name].key != one.key]
    if any(machine.power == "silent" for machine in given_up) and len(before.serving) == 1:
        return True  # without peers, nothing tells such a host from one that is switched off, as the advice asks
    is_small = min(len(world.clusters[number].voters) for world in (before, after) for number in _served(before)) < 3
    may_lose_quorum = is_small or "--allow-interruption" in outcome.line
    is_left_undone = outcome.code > 128 or "error creating libvirt domain" in outcome.message
    return after.is_restoring or (may_lose_quorum and is_left_undone)
