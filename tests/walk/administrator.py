"""An administrator who does what the fix says, and nothing else: the fourth law."""

import re
from collections.abc import Iterable
from functools import partial

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import Fix, FixOption, Repair
from etcd_cluster.common.copies import copy_with
from tests.walk import client_hosts
from tests.walk.actions import Work, repairs_of_hosts, start_hypervisors, uri_corrections, work
from tests.walk.commands import STATUS, UP, Line, Outcome, command
from tests.walk.etcd import BUG, REFUSED, settle
from tests.walk.laws import DESTROY, BrokenLawError
from tests.walk.program.company import sign_requests, unsigned_requests
from tests.walk.scripts import NOT_WRITABLE, token_of
from tests.walk.states import state_of
from tests.walk.world import FRAGILE_RELEASES, World

LONGEST = 30  # commands


def lead_out(world: World, first: Line) -> None:
    """Follows the advice from this command on until the cluster is healthy; BrokenLawError if it does not get there."""
    world.history.append("the administrator begins")
    known, certain = world.writes, _certain_writes(world)
    certain |= _follow(world, first)
    if world.is_destroyed:
        return
    if unhealthy := [name for name in world.configuration.names if not world.serves(name)]:
        raise BrokenLawError(f"law 4: no advice is left, but a client cannot write at {', '.join(unhealthy)}")
    config = client_hosts.kubeadm_config(world)
    is_read = {*client_hosts.working(world)} & {*world.configuration.clients} - {"db1"}
    if config and is_read and list(client_hosts.members_in(world, config)) != world.configuration.names:
        raise BrokenLawError("law 4: no advice is left, but kubeadm-config has other members")
    for name in world.configuration.clients:
        node = world.nodes[name]
        node.is_broken = False  # with the right files, that is no matter of etcd
        if not client_hosts.works(world, name) or list(node.loaded[1]) != world.configuration.names:
            raise BrokenLawError(f"law 4: no advice is left, but the client on {name} does not use all members")
    writes = world.machines[world.serving[0]].data.writes
    if not certain <= writes:
        raise BrokenLawError("law 3: the advice has lost writes, although a majority of the members had their data")
    if known and not known & writes:
        raise BrokenLawError("law 3: the advice has led to an empty cluster, although data were left")


def has_data_left(world: World) -> bool:
    """Whether a member or the store has data. A cluster that no client has used yet has nothing to lose.

    A host of another stack that is taken out of the configuration is no member: its data stay with that stack.
    """
    own = [name for name in world.stack.members if token_of(world.machines[name]).startswith(world.stack.prefix)]
    names = {*world.configuration.names, *own} - world.given_up
    kept = [data for name in names if (data := world.machines[name].good_data) and data.writes]
    return not world.in_use or bool(world.store) or any(data.cluster == world.in_use for data in kept)


def _certain_writes(world: World) -> frozenset[int]:
    """The writes that no advice may lose, because the cluster can get its quorum back. A restore is agreed loss."""
    cluster = world.clusters.get(world.in_use)
    if cluster is None or (world.is_restoring and not any(map(world.serves, cluster.joined))):
        return frozenset()
    able = [name for name in cluster.voters if world.machines[name].good_data and world.cluster_of(name) is cluster]
    if 2 * len(able) <= len(cluster.voters):
        return frozenset()
    return frozenset().union(*(world.machines[name].data.writes for name in able))


def _follow(world: World, first: Line) -> set[int]:
    """Follow the advice, and return the writes that a restored cluster has accepted meanwhile.

    This ends when `pulumi up` has succeeded, and `status` has nothing to say after it, or when a destroy has.
    """
    certain: set[int] = set()
    waiting: list[Work] = [first]
    visited: set[tuple[int, Line, Fix]] = set()
    is_applied, typed = False, 0
    while waiting and not world.is_destroyed:
        step, *waiting = waiting
        if callable(step):
            step()
            settle(world)
            continue
        state = state_of(world)
        if any('"origin": {' in world.machines[name].identity for name in world.serving):
            certain |= _certain_writes(world)
        outcome = command(world, *step)
        if (typed := typed + 1) > 3 * LONGEST:
            raise BrokenLawError("law 4: the commands succeed, but never come to an end")
        visit = state, step, outcome.fix  # the state leaves out what the stack has recorded
        is_applied = (is_applied and step == STATUS) or (step == UP and not outcome.code)
        if _is_signature_requested(world, outcome):
            sign_requests(world)
            world.history.append("> the company signs the requests")
            waiting = [UP, *waiting]
            continue
        if not outcome.code and not outcome.fix and first == DESTROY:
            waiting = waiting or [DESTROY]
            continue
        if not outcome.code and not outcome.fix:
            waiting = waiting or ([] if step == STATUS and is_applied else [UP if step == STATUS else STATUS])
            continue
        if visit in visited or len(visited) > LONGEST:
            raise BrokenLawError("law 4: the advice leads in a circle")
        visited.add(visit)
        waiting = [*_advised(world, outcome), *(one for one in waiting if one not in {UP, STATUS, step})]
    return certain


def _is_signature_requested(world: World, outcome: Outcome) -> bool:
    return "need certificates from your company" in outcome.message + outcome.progress and bool(
        unsigned_requests(world)
    )


def _advised(world: World, outcome: Outcome) -> list[Work]:
    """What to do after this command. An error of a host or of Pulumi has no fix: then `status` must have one."""
    if not outcome.fix and (repairs := _named_repairs(world, outcome)):
        return [*repairs, outcome.line]
    if not outcome.fix and outcome.line != STATUS and outcome.code != RefusalError.exit_code:
        return [STATUS]
    if not outcome.fix and outcome.line == STATUS and outcome.code == 1:
        return [UP]  # the stack has no cluster yet
    if not outcome.fix:
        raise BrokenLawError("law 4: there is no fix")
    works = _first_possible(world, outcome, outcome.fix)
    if works is None:
        raise BrokenLawError("law 4: a dead end, no way of the fix is possible")
    return works


def _named_repairs(world: World, outcome: Outcome) -> list[Work] | None:
    """Return the repair of a read-only disk, a login, a hypervisor or a file, if the error asks for it in prose."""
    names = re.findall(
        rf"^(m\d): (?:.*{NOT_WRITABLE}|no access to the host|the host is slow)", outcome.message, re.MULTILINE
    )
    if re.search(r"the hypervisor h .* is unreachable", outcome.message):
        return start_hypervisors(world) or uri_corrections(world)
    if stale := re.search(r"company/(\S+) has no certificate for the key", outcome.message):
        return [partial(world.company_files.pop, stale[1])]
    return repairs_of_hosts(world, names)


def _first_possible(world: World, outcome: Outcome, fix: Fix) -> list[Work] | None:
    for fix_option in fix:
        if _applies(world, fix_option) and (works := _works(world, outcome, fix_option)) is not None:
            world.history.append(f"> {copy_with(fix_option, when='', note='')}".strip())
            return works
    return None


def _applies(world: World, fix_option: FixOption) -> bool:
    """Whether the condition of the way is true, where its actions are possible without it."""
    if fix_option.when.endswith(" still has its data"):
        return any(world.machines[name].good_data for name in fix_option.actions[0].members)
    if fix_option.when.startswith("you or a run removed"):  # otherwise the data of the majority can be kept
        return 2 * max(one.expelled for one in world.clusters.values()) <= len(world.configuration.names)
    if fix_option.when.endswith("no client has used the cluster"):
        return not world.stack.last_cluster_id  # clients get their files from a finished run
    crashing = [machine.current for machine in world.machines.values() if machine.error in {BUG, REFUSED}]
    if fix_option.when.startswith("the change from etcd"):
        return any(one.release in FRAGILE_RELEASES for one in crashing)
    if fix_option.when == "a change of the settings is the cause":
        return any(one.settings.startswith(("fragile", "refused")) for one in crashing)
    if fix_option.when == "you want to finish the destroy":  # otherwise a more specific option follows
        return not any("Domain not found" in line for line in world.history[-2:])
    if fix_option.when == "the others have quorum":
        return any(map(world.has_quorum, world.configuration.names))
    if fix_option.when == "you want to keep the cluster":  # otherwise a more specific option follows
        has_membership = any(one.membership for one in world.stack.members.values())
        return has_membership or any(map(world.has_quorum, world.configuration.names))
    return True


def _works(world: World, outcome: Outcome, fix_option: FixOption) -> list[Work] | None:
    found: list[Work] = []
    for action in fix_option.actions:
        is_repair = isinstance(action, Repair)
        works = _repairs(world, outcome, action.members) if is_repair else work(world, action, outcome.line)
        if works is None:
            return None
        found += [one for one in works if one not in found[-1:]]
    return found


def _repairs(world: World, outcome: Outcome, members: Iterable[str]) -> list[Work] | None:
    """Repairs as many of these members as possible. The work on all hosts comes before the commands."""
    possible = [_first_possible(world, outcome, outcome.repairs.get(name, ())) for name in members]
    if all(works is None for works in possible):
        return None
    works = [one for works in possible for one in works or ()]
    return [*filter(callable, works), *dict.fromkeys(one for one in works if not callable(one))]
