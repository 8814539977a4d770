"""Finds clients that still need the former certificate authority, before all members drop it.

One member runs without it for some time. Its journal names each client that it refuses. After that, the plan finds that
the revision of this member is not the desired one, and brings it back. So the next run repairs one that was killed.
"""

import json

from etcd_cluster.operations.apply.interrupt import Interrupts
from etcd_cluster.operations.apply.reconcile import follow
from etcd_cluster.operations.commands.diagnostics import warn
from etcd_cluster.operations.commands.rejections import SINCE_START, read, rejected_by, rejections
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.observe.wait import wait_healthy
from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired, Revision

POLL = 5.0  # seconds between two looks at the journal
EVERY = 60.0  # seconds between two progress lines
MORE = 10.0  # seconds after the first refused client, in which others may come


async def with_former_clients(result: str, desired: Desired, hosts: Hosts) -> str:
    """The result of `converge`. In the phase `check`, `refused` has the clients that need the former authority."""
    known, renewal = json.loads(result), desired.renewal
    if renewal is None or renewal.phase != "check" or known["waiting"]:
        return result
    interrupts = Interrupts(hosts, desired.limits.whole + renewal.quiet)
    with interrupts.handled():
        refused = await _refused(desired, renewal.quiet, hosts, interrupts)
    await follow(plan, desired, hosts)
    interrupts.between_steps()
    former, new = renewal.generation - 1, renewal.generation
    if refused:
        warn(
            f"all members of {desired.cluster} keep the authorities of generation {former}, because these clients "
            f"need them: {'; '.join(refused)}. Give these clients their new files, then run 'pulumi up' again"
        )
    else:
        say(
            f"no client needs generation {former}: the next 'pulumi up' makes all members trust only generation {new}. "
            "Before that, check the files of clients that do not know all members, because this search can miss them"
        )
    return json.dumps(known | {"refused": refused}, sort_keys=True)


async def _refused(desired: Desired, quiet: float, hosts: Hosts, interrupts: Interrupts) -> list[str]:
    """The clients that one member refuses while it runs without the former authority."""
    before = set(await rejections(desired, hosts, SINCE_START))
    host = min((await observe(desired, hosts)).hosts, key=lambda one: (one.leads, one.name))
    say(f"restart {host.name} without the former authority, then wait {quiet:.0f} s for clients that it refuses")
    try:
        await hosts.run(host.name, _without_former(desired.target(host.name).revision))
        await wait_healthy(desired, hosts, "step")
        refused = await _watch(host.name, before, quiet, desired, hosts, interrupts)
        await wait_healthy(desired, hosts, "step")  # a member that was down would have refused no client
        # Only this read must not fail: the journal still has everything since the start.
        refused |= read(await hosts.run(host.name, SINCE_START, desired.limits.observe)) - before
    except OperationError:
        await follow(plan, desired, hosts)
        raise
    return sorted(refused)


async def _watch(
    name: str, before: set[str], quiet: float, desired: Desired, hosts: Hosts, interrupts: Interrupts
) -> set[str]:
    """The clients that this member refuses, without those in `before`.

    One address can have several clients, for example behind a load balancer. So the reason has to be the same too.
    """
    reported, end, found = hosts.clock(), hosts.clock() + quiet, set[str]()
    while True:
        new = await rejected_by(name, SINCE_START, desired, hosts) - before
        if new and not found:
            end = min(end, hosts.clock() + MORE)
        found |= new
        left = end - hosts.clock()
        if left <= 0 or interrupts.requested:
            return found
        if hosts.clock() - reported > EVERY:
            say(f"waiting: {name} has refused no client yet, {left:.0f} s left")
            reported = hosts.clock()
        await hosts.sleep(min(POLL, left))


def _without_former(revision: Revision) -> Script:
    """Starts the member with a copy of its credentials that only this phase uses."""
    names = {"credentials": f"{revision.credentials}-new", "restart": f"{revision.restart}-new"}
    values = revision.model_copy(update=names).variables
    return Script("drop_former", {"FORMER": revision.credentials, **values}, parts=("revision",))
