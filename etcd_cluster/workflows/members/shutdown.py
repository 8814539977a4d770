"""Stops a member before its machine is deleted, unless the cluster needs the member."""

import asyncio
from functools import partial
from itertools import count

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.apply.reconcile import MAX_SURPRISES, SURPRISE_PAUSE
from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.links import with_links
from etcd_cluster.observe.votes import observe_with_votes
from etcd_cluster.plan.members.stop import refuse_stop
from etcd_cluster.plan.questions import is_checked, with_only
from etcd_cluster.plan.refusals import FOREIGN
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.stack.export import read_resources
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.vms import recorded_domains
from etcd_cluster.state.causes import was_removed
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import is_down
from etcd_cluster.state.links import unlinked_members
from etcd_cluster.state.member_list import initial_members, listed_entry
from etcd_cluster.state.member_notes import NO_NOTES, MemberNotes
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.workflows.members.machine import (
    not_stopped_text,
    read_healthy_urls,
    require_all_members,
)


async def stop_member(
    name: str, desired: Desired, hosts: Hosts, notes: MemberNotes = NO_NOTES
) -> None:
    """Stop the member's etcd if it is reachable. Raise RefusalError if stopping it is unsafe."""
    for surprises in count(1):
        try:
            await _try_to_stop(name, desired, hosts, notes)
        except ScriptError as error:
            if surprises > MAX_SURPRISES or not error.retryable:
                raise
            print_progress(f"{error}; checking the cluster again")
            await hosts.sleep(SURPRISE_PAUSE)
        else:
            return


async def _try_to_stop(name: str, desired: Desired, hosts: Hosts, notes: MemberNotes) -> None:
    if notes.vm_deleted:
        print_progress(f"{name}: its machine does not exist any more, so there is nothing to stop")
        return
    is_deleted_next = desired.target(name).data_volume  # a VM is, an existing host is not
    if current_run().engine and not is_deleted_next:
        return  # Pulumi runs `vacate` next, which stops the member only after it has left
    observation = await observe(with_only(desired, [name]), hosts)
    if name in observation.why_unreachable and not is_deleted_next:
        print_progress(not_stopped_text(name, observation))
        return
    if not observation.has_quorum and not any(map(is_down, observation.hosts)):
        require_all_members(notes)
        observation = await observe_with_votes(desired, hosts)
    if reason := _why_not_this_member(name, observation, desired):
        print_progress(reason)
        return
    healthy_urls = await read_healthy_urls(observation, desired, hosts)
    observation = await _with_links_of(healthy_urls, observation, desired, hosts)
    if refusal := refuse_stop(name, observation, desired, healthy_urls, notes):
        raise refusal.error()
    if is_deleted_next and _keeps_data(name, observation, desired):
        await _refuse_loss_of_writes(name, desired, notes)
    if name in observation.why_unreachable:
        print_progress(f"{not_stopped_text(name, observation)}\nQuorum does not depend on it")
        return
    unlinked = [other for other in desired.voters if unlinked_members(observation, other.name)]
    successor_urls = healthy_urls - {other.client_url for other in unlinked}
    await _move_leadership(observation[name], successor_urls, desired, hosts)
    print_progress(f"stop {name}")
    await hosts.run(name, Script("stop"))


def _keeps_data(name: str, observation: Observation, desired: Desired) -> bool:
    """Return whether the member stays in the cluster, and will restart with its existing data."""
    if name in desired.unconfigured:
        return False
    if host := observation.reached.get(name):
        return host.data and host.identity is not None and not was_removed(host, observation)
    return listed_entry(observation, desired, name) is not None


async def _refuse_loss_of_writes(name: str, desired: Desired, notes: MemberNotes) -> None:
    """Refuse to replace the member's VM if it has written data outside the volumes Pulumi knows.

    This covers replacements that the Pulumi program cannot foresee, as with --replace.
    """
    from etcd_cluster.hypervisors import drift, live  # noqa: PLC0415  only for VMs

    if drift.CHECK in (*desired.preflight.skip, *notes.skipped_checks):
        return
    resources = await asyncio.to_thread(partial(read_resources, desired.stack, secrets=False))
    domains = recorded_domains(resources, desired.cluster)
    for vm in (await live.read_vms([domains[name]] if name in domains else [])).values():
        if not isinstance(vm, live.LiveVm):
            raise drift.unchecked_refusal(name, vm)
        if refusal := drift.refuse_loss(vm):
            raise refusal


async def _with_links_of(
    healthy_urls: frozenset[str], observation: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    """Return `observation` extended with the healthy members and their peer connectivity.

    Only the hosts of those members can test the connections between them.
    """
    healthy = [member.name for member in desired.voters if member.client_url in healthy_urls]
    others = with_only(desired, [name for name in healthy if not is_checked(observation, name)])
    more = await observe(others, hosts, desired.limits.observe)
    wider = copy_with(observation, hosts=(*observation.hosts, *more.hosts))
    return await with_links(wider, desired, hosts)


def _why_not_this_member(name: str, observation: Observation, desired: Desired) -> str:
    """Return a message if `name`'s host now runs a different member or cluster, otherwise ""."""
    if name in observation.foreign_hosts(desired.token_prefix, desired.known_cluster):
        return f"{name} {FOREIGN}"
    current = _current_name(name, observation, desired)
    if not current or current == name:
        return ""
    url = desired.member(name).peer_url
    return f"{name}: the member at {url} is {current} now, so it was not stopped"


def _current_name(name: str, observation: Observation, desired: Desired) -> str | None:
    """Return the name of the member that now uses this member's peer URL, if it is known."""
    entry = listed_entry(observation, desired, name)
    if entry and entry.name:
        return entry.name
    host = observation.reached.get(name)
    if host and host.initial:
        return initial_members(host.initial).get(desired.member(name).peer_url)
    return None


async def _move_leadership(
    host: ObservedHost, healthy_urls: frozenset[str], desired: Desired, hosts: Hosts
) -> None:
    """Move leadership to a healthy voter, if the member is the leader and such a voter exists."""
    if not host.is_leader:
        return
    member = desired.member(host.name)
    for entry in host.entries or ():
        if entry.client_url in healthy_urls - {member.client_url} and not entry.learner:
            print_progress(f"move leadership from {host.name} to {entry.name}")
            await etcdctl.move_leader(host.name, member.loopback_client_url, entry.id, hosts)
            return
