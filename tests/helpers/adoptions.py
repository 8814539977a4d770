"""Observations of a cluster that a stack adopts."""

from datetime import UTC, datetime
from typing import Any

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.adoption.former_etcd import (
    FormerCertificate,
    FormerEtcd,
    FormerProcess,
    Takeover,
    adopted_token,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Identity, Observation, ObservedHost
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import DOWN, changed

PREFIX = "new"
TOKEN = adopted_token(PREFIX, "c1")
TLS = {"listen-client-urls": "https://0.0.0.0:2379", "listen-peer-urls": "https://0.0.0.0:2380"}
PROCESS = FormerProcess(
    pid=7,
    program="/usr/local/bin/etcd",
    starter="unit",
    started_by="/etc/systemd/system/etcd.service",
    owner="0:0",
    user="root",
    options=TLS,
    files=("/etc/systemd/system/etcd.service",),
    data="/var/lib/etcd",
    log="/var/lib/etcd/member/wal",
    own_data="/opt/etcd/data",
    etcdctl="/usr/local/bin/etcdctl",
)


def foreign(version: str = "3.6.16", release: str = "3.6.16", size: int = 3) -> tuple[Observation, Desired]:
    """A healthy cluster that no stack has started, and a configuration that adopts it. m1 leads."""
    seen, wanted = confirmed(size)
    members = tuple(
        copy_with(target, file_set=copy_with(target.file_set, release=release)) for target in wanted.members
    )
    wanted = copy_with(wanted, adopt="c1", token_prefix=PREFIX, members=members)
    return Observation(hosts=tuple(_foreign_host(host, wanted, version) for host in seen.hosts)), wanted


def _foreign_host(host: ObservedHost, wanted: Desired, version: str) -> ObservedHost:
    certificate = FormerCertificate(
        path="/pki/etcd.crt",
        key_path="/pki/etcd.key",
        authorities_path="/pki/ca.crt",
        authorities=("authority",),
        expires=datetime(2031, 1, 2, tzinfo=UTC),
        authority_expires=datetime(2030, 3, 4, tzinfo=UTC),
        addresses=("127.0.0.1", wanted.member(host.name).address),
        is_for_clients=True,
        is_rsa=True,
    )
    former = FormerEtcd(
        process=PROCESS,
        server=certificate,
        peer=certificate,
        cluster_id="c1",
        member_id=host.status.member_id,
        name=host.name,
        version=version,
        members=tuple((one.name, one.peer_url, one.client_url) for one in wanted.voters),
    )
    bare = dict.fromkeys(("identity", "initial", "current", "last_good", "running", "restart"))
    status = copy_with(host.status, version=version)
    return copy_with(host, **{**bare, "data": False, "has_other_etcd": True, "former": former, "status": status})


def with_former(seen: Observation, name: str, **fields: Any) -> Observation:
    return changed(seen, name, former=copy_with(seen[name].former, **fields))


def with_process(seen: Observation, name: str, **fields: Any) -> Observation:
    return with_former(seen, name, process=copy_with(seen[name].former.process, **fields))


def with_certificates(seen: Observation, name: str, **fields: Any) -> Observation:
    certificate = copy_with(seen[name].former.server, **fields)
    return with_former(seen, name, server=certificate, peer=certificate)


def taken(seen: Observation, *names: str, stage: str = "taken") -> Observation:
    """This program runs these members now."""
    for name in names:
        former = seen[name].former
        seen = changed(
            seen,
            name,
            former=None,
            has_other_etcd=False,
            data=True,
            identity=Identity(cluster_id="c1", member_id=former.member_id, token=TOKEN),
            takeover=Takeover(stage=stage, token=TOKEN, former=former),
        )
    return seen


def stopped_in(seen: Observation, name: str, stage: str) -> Observation:
    """A run was killed while no etcd ran on this host."""
    return changed(taken(seen, name, stage=stage), name, identity=None, **DOWN)
