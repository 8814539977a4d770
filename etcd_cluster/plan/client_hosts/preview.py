"""Previews the client steps for members that Pulumi replaces before the rollout. Pure."""

from collections.abc import Collection

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.client_hosts.order import is_serving, with_client_steps, with_endpoint_steps
from etcd_cluster.plan.refusals import comma_list
from etcd_cluster.plan.steps import Plan, Refusal, RemoveMember
from etcd_cluster.state.client_hosts.endpoints import endpoints_of
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Entry, Observation


def describe_leaving(
    observation: Observation, desired: Desired, joining: Collection[str]
) -> list[str]:
    """Describe which clients temporarily lose the endpoints of members that leave and rejoin."""
    texts = []
    for entry in _leaving_entries(observation, desired, joining):
        urls = endpoints_of(entry, observation, desired)
        users = [
            host.name
            for host in observation.known_client_hosts
            if urls.intersection(host.endpoints)
        ]
        if users:
            texts.append(f"remove {entry.name} from the endpoints of {comma_list(users)}")
    return texts


def with_steps_after_leaving(
    planned: Plan, observation: Observation, desired: Desired, joining: Collection[str]
) -> Plan | Refusal:
    """Return `planned` plus the steps that update client hosts, for the preview of a replacement.

    Pulumi removes each `joining` member that is in the cluster now, and adds it again. Clients lose
    its endpoint in between, so the steps are planned as if they did not have it. Return a refusal
    if a client would be left without a working endpoint.
    """
    leaving = _leaving_entries(observation, desired, joining)
    for entry in leaving:
        removal = RemoveMember(members=(entry.name,), peer_url=entry.peer_url)
        if isinstance(refusal := with_endpoint_steps((removal,), observation, desired), Refusal):
            return refusal
    gone = {url for entry in leaving for url in endpoints_of(entry, observation, desired)}
    hosts = []
    for host in observation.known_client_hosts:
        endpoints = tuple(url for url in host.endpoints if url not in gone)
        hosts.append(copy_with(host, endpoints=endpoints))
    expected = copy_with(observation, client_hosts=tuple(hosts))
    return with_client_steps(planned, expected, desired)


def _leaving_entries(
    observation: Observation, desired: Desired, joining: Collection[str]
) -> list[Entry]:
    entries = [entry for entry in observation.member_list if entry.name in joining]
    return [entry for entry in entries if is_serving(entry, observation, desired)]
