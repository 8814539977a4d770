"""Updates the firewalls of the members, and undoes a rule that locks out a client host."""

import asyncio
from collections.abc import Iterable

from etcd_cluster.advice.actions import UP, RevertKeys
from etcd_cluster.advice.errors import OperationError, ScriptError, UnreachableError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.apply.client_hosts.checks import try_client_port
from etcd_cluster.apply.scripts import firewall_variables
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.firewall import client_sources, excludes
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.client_hosts.problems import (
    NO_LONGER_NEEDED,
    allow_host_option,
    remove_host_option,
    repair_action,
)
from etcd_cluster.plan.client_hosts.updates import clients_in_use, observed_pairs
from etcd_cluster.plan.firewall import desired_firewall
from etcd_cluster.plan.steps import UpdateFirewall
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.client_hosts.hosts import ClientTarget
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

CONNECT_SECONDS = 5


async def update_firewalls(
    step: UpdateFirewall, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Write the firewall rules. Raise OperationError if they lock out a client host.

    If clients have hosts, the serving members change one at a time. A wrong rule then blocks only
    one member, even if the run is killed before it can undo the rule.
    """
    variables = firewall_variables(desired_firewall(observation, desired))
    serving = [name for name in step.members if desired.declared and name in observation.statuses]
    for name in serving:
        await _update_or_undo(name, variables, observation, desired, hosts)
    others = [name for name in step.members if name not in serving]
    await run_on_hosts(hosts, others, lambda _: Script("update_firewall", variables))


async def _update_or_undo(
    name: str, variables: dict[str, str], observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Update one member's firewall, and restore its rules if a client host can no longer connect.

    A client's own check cannot show this: it passes as long as one member or connection works.
    """
    targets = [target for target, _ in clients_in_use(observation, desired)]
    connecting, _ = await _try_connections(targets, name, desired, hosts)
    previous = (await hosts.run(name, Script("update_firewall", variables))).rstrip("\n")
    outcome = f"The firewall of {name} has its previous rules again."
    if not previous:  # after an adoption, the host has had no rules
        unlimited = copy_with(desired, client_networks=(), open_firewall=False)
        previous = desired_firewall(observation, unlimited).firewall
        outcome = f"The firewall of {name} accepts clients from any address."
    if previous == variables["FIREWALL"]:
        return  # the step has only loaded the rules again
    _, blocked = await _try_connections(connecting, name, desired, hosts)
    untested = _probably_blocked(previous, variables["FIREWALL"], observation, desired)
    if blocked or untested:
        await hosts.run(name, Script("update_firewall", {**variables, "FIREWALL": previous}))
        error = _blocked_error(name, blocked or untested, desired, is_tested=bool(blocked))
        raise error.with_outcome(outcome)


async def _try_connections(
    targets: Iterable[ClientTarget], member: str, desired: Desired, hosts: Hosts
) -> tuple[list[ClientTarget], list[ClientTarget]]:
    """Return the client hosts that can connect to the member's client port, and those that cannot.

    A host that stops answering is in neither list.
    """
    address = desired.member(member).address
    connecting: list[ClientTarget] = []
    blocked: list[ClientTarget] = []

    async def connect(target: ClientTarget) -> None:
        try:
            answers = await try_client_port(target, [address], desired, hosts, CONNECT_SECONDS)
        except (ScriptError, UnreachableError) as error:
            print_progress(f"{target.name} was not checked: {error.reason}")
        else:
            (connecting if answers[address].startswith("open") else blocked).append(target)

    await asyncio.gather(*map(connect, targets))
    return connecting, sorted(blocked, key=lambda target: target.name)


def _probably_blocked(
    previous: str, rules: str, observation: Observation, desired: Desired
) -> list[ClientTarget]:
    """Return the unreachable client hosts whose SSH address only the previous rules allow."""
    before, after = (client_sources(table, desired.client_port) for table in (previous, rules))
    return [
        target
        for target, host in observed_pairs(observation, desired)
        if host.unreachable and target.last_delivered(desired)
        if excludes(after, target.host.login.address)
        if not excludes(before, target.host.login.address)
    ]


def _blocked_error(
    member: str, targets: list[ClientTarget], desired: Desired, *, is_tested: bool
) -> OperationError:
    first, names = targets[0], ", ".join(target.name for target in targets)
    problem = f"with the new rules, these clients cannot connect to {member}: {names}"
    fix = [allow_host_option(first, desired)]
    if not is_tested:
        problem = f"the new rules probably lock out these unreachable clients: {names}"
        when = "it connects to etcd from another address"
        fix.append(fix_option(repair_action(first, "host"), UP, when=when))
    undo = fix_option(RevertKeys(), UP, when="you want to undo the change")
    return OperationError(problem, *fix, undo, remove_host_option(first, NO_LONGER_NEEDED))
