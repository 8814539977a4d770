"""Finds the cluster that already runs on the hosts of a new stack, with all its members."""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import zip_longest

from etcd_cluster.advice.errors import OperationError, RefusalError, StoppedError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.profile import KUBERNETES
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.versions import DURABLE_DEFRAGMENTATION, Version
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.adoption.cluster import read_former_cluster
from etcd_cluster.plan.adoption import look
from etcd_cluster.plan.adoption.judge import judge_adoption, refuse_member_names
from etcd_cluster.plan.adoption.names import peer_addresses
from etcd_cluster.plan.adoption.refusals import refuse_obstacles
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.project.init.checks import desired_state
from etcd_cluster.project.init.members import SurveyedHost
from etcd_cluster.project.init.survey import Survey
from etcd_cluster.state.adoption.cluster import FormerCluster
from etcd_cluster.state.adoption.former_etcd import NO_PREFIX, FormerEtcd
from etcd_cluster.state.adoption.urls import is_loopback, listens_on
from etcd_cluster.state.desired import UNDECIDED, Desired, DesiredMember

NAME_HOSTS = (
    "Name these hosts too, each as for ssh. If one is lost, remove its member with the etcdctl "
    "of the running cluster:\n  etcdctl member remove ID\nThen run the command again."
)


@dataclass(frozen=True, kw_only=True)
class FoundCluster:
    """A running cluster found on the hosts. The mappings are keyed by member name."""

    cluster_id: str
    hosts: dict[str, SurveyedHost]
    addresses: Mapping[str, str]
    state: FormerCluster

    @property
    def answering(self) -> list[FormerEtcd]:
        """The running etcd servers of this cluster that returned a member list."""
        formers = self.state.formers.values()
        return [one for one in formers if one.cluster_id == self.cluster_id and one.members]

    @property
    def version(self) -> str | None:
        """The etcd version to adopt the cluster with, or None if no supported version fits."""
        running = max(Version.parse(one.version.partition("-")[0]) for one in self.answering)
        latest = DURABLE_DEFRAGMENTATION.get(look.minor_for_takeover(str(running)))
        return str(max(latest, running)) if latest else None

    def refusals(self, spec: ClusterSpec, *, has_backup: bool) -> list[Refusal]:
        """Return the refusals that the first `pulumi up` would raise for this adoption.

        `spec` lacks `backup`, because the credentials for the store are set later.
        """
        desired = desired_state(spec)
        file_set = copy_with(UNDECIDED, release=spec.release.directory_name)
        members = tuple(copy_with(member, file_set=file_set) for member in desired.members)
        desired = copy_with(desired, members=members, token_prefix=NO_PREFIX)
        state = replace(self.state, backups=None) if has_backup else self.state
        return judge_adoption(state, desired, replace(spec, profile=KUBERNETES))


def find_cluster(named: Sequence[SurveyedHost], survey: Survey) -> FoundCluster | None:
    """Return the etcd cluster that already runs on the `named` hosts, or None if there is none.

    Raise OperationError if some of its members cannot be found.
    """
    former = _first_answer([host for host in named if host.description.has_etcd], survey)
    if former is None:
        return None
    if refusal := refuse_member_names([former]):
        raise refusal.error()
    hosts, addresses = _member_hosts(former, named, survey)
    desired = _desired(hosts, addresses, survey, former.cluster_id)
    state = asyncio.run(read_former_cluster(desired))
    found = FoundCluster(
        cluster_id=former.cluster_id, hosts=hosts, addresses=addresses, state=state
    )
    if not found.answering:
        raise _unreadable_error(state, desired)
    return found


def _first_answer(named: Sequence[SurveyedHost], survey: Survey) -> FormerEtcd | None:
    """Return the first etcd on the hosts that gives a member list, or None if none is found.

    Each address of each host is tried. Raise OperationError if etcd runs but gives no list.
    """
    hosts = {host.destination.typed: host for host in named}
    errors: dict[bool, OperationError] = {}  # keyed by whether etcd listens at that address
    for row in zip_longest(*map(_host_addresses, named)):
        addresses = {name: address for name, address in zip(hosts, row, strict=True) if address}
        # Setting `adopt` to any value makes this also read members of other stacks.
        desired = _desired(hosts, addresses, survey, "any")
        state = asyncio.run(read_former_cluster(desired))
        if not state.formers:
            break
        for name, former in state.formers.items():
            if former.cluster_id and former.members:
                return former
            listens = listens_on(former, "client", desired.member(name).client_url)
            errors.setdefault(listens, _unreadable_error(state, desired))
    if errors:
        raise errors[max(errors)]
    return None


def _unreadable_error(state: FormerCluster, desired: Desired) -> OperationError:
    refusal = refuse_obstacles(state.observation, desired, state.formers)
    if refusal is None:
        return OperationError("the etcd on the hosts does not answer. Run the command again.")
    return refusal.error()


def _host_addresses(host: SurveyedHost) -> list[str]:
    addresses = [str(interface.ip) for interface in host.description.devices]
    return sorted(addresses, key=lambda one: one != host.login_address) or [host.login_address]


def _member_hosts(
    former: FormerEtcd, named: Sequence[SurveyedHost], survey: Survey
) -> tuple[dict[str, SurveyedHost], dict[str, str]]:
    """Return the running members' hosts and IP addresses by name, logging in to unlisted hosts."""
    by_address = {address: host for host in named for address in _host_addresses(host)}
    addresses = {}
    for name, peer_urls, _ in former.members:
        possible = [one for one in peer_addresses(former, peer_urls) if not is_loopback(one)]
        if not (name and possible):
            raise RefusalError(
                f"the member at {peer_urls} has never started, or has no address in a network.\n"
                "Start it, or correct its peer URL with the etcdctl of the running cluster:\n"
                "  etcdctl member update ID --peer-urls=URL\n"
                "Or remove it:\n  etcdctl member remove ID\nThen run the command again."
            )
        addresses[name] = max(possible, key=lambda one: one in by_address)
    members = [by_address.get(address) for address in addresses.values()]
    if others := [host.destination.typed for host in named if host not in members]:
        raise RefusalError(
            f"the cluster {former.cluster_id} runs on {', '.join(addresses.values())}, "
            f"but has no member on {', '.join(others)}.\n"
            "To adopt it, name only its hosts. For a new cluster, name only hosts without etcd."
        )
    if missing := [address for address in addresses.values() if address not in by_address]:
        by_address.update(zip(missing, _add_hosts(missing, named[0], survey), strict=True))
    return {name: by_address[address] for name, address in addresses.items()}, addresses


def _add_hosts(addresses: Sequence[str], like: SurveyedHost, survey: Survey) -> list[SurveyedHost]:
    print_progress(f"the running cluster also has members on {', '.join(addresses)}")
    try:
        return survey.add_hosts(addresses, like.destination)
    except RefusalError, StoppedError:
        raise
    except OperationError as error:
        raise OperationError(f"{error}\n{NAME_HOSTS}") from None


def _desired(
    hosts: Mapping[str, SurveyedHost], addresses: Mapping[str, str], survey: Survey, adopt: str
) -> Desired:
    members = tuple(
        DesiredMember(
            name=name, address=address, host=survey.login(hosts[name].destination), host_identity=""
        )
        for name, address in addresses.items()
    )
    return Desired(cluster="", stack="", members=members, adopt=adopt, token_prefix=NO_PREFIX)
