"""The cluster that already runs on the hosts of a new stack, and the configuration that fits it."""

from collections.abc import Mapping
from dataclasses import dataclass
from urllib.parse import urlsplit

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.etcd.versions import DURABLE_DEFRAGMENTATION, Version
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.plan.adoption import look as adoption_look
from etcd_cluster.operations.plan.adoption.settings import differing_settings
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.state.adoption.former_etcd import NO_PREFIX
from etcd_cluster.operations.state.desired import Desired


@dataclass(frozen=True, kw_only=True)
class FoundCluster:
    """A cluster that answers on the hosts."""

    cluster_id: str
    description: str  # of each host
    names: Mapping[str, str]  # of its members, by their addresses
    settings: Mapping[str, object]  # those that differ from the defaults
    version: str  # of the release that can take it over; empty if there is none


async def find_cluster(desired: Desired) -> FoundCluster | None:
    """None unless exactly one cluster answers. Then `pulumi preview` has the reason."""
    # With any ID to adopt, the members of other stacks are read too.
    looking = copy_with(desired, adopt="any", token_prefix=NO_PREFIX)
    async with Connections(desired.members, desired.limits, patience=0) as hosts:
        formers = adoption_look.former_etcds(await observe(looking, hosts))
    answering = [former for former in formers.values() if former.cluster_id and former.members]
    if len({former.cluster_id for former in answering}) != 1:
        return None
    former = answering[0]
    names = {urlsplit(urls.split(",")[0]).hostname or "": name for name, urls, _ in former.members}
    renamed = {
        names.get(desired.member(name).address) or name: one for name, one in formers.items()
    }
    return FoundCluster(
        cluster_id=former.cluster_id,
        description=adoption_look.describe_formers(renamed),
        names=names,
        settings=differing_settings(former.process.options, Settings()),
        version=_release_for(former.version),
    )


def _release_for(running: str) -> str:
    latest = DURABLE_DEFRAGMENTATION.get(adoption_look.minor_for_takeover(running))
    return str(max(latest, Version.parse(running.partition("-")[0]))) if latest else ""
