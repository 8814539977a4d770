"""The files that a simulated host has, as they are observed."""

from functools import cache

from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.state.observed import Identity, InitialSettings
from etcd_cluster.state.restores import Origin, RestoreRecord
from tests.helpers.desired_states import etcd
from tests.model import cluster as real

SNAPSHOT = "1f"  # the checksum of every snapshot


@cache
def identity_of(number: int, identity: real.Data | None, previous: int) -> Identity | None:
    if identity is None:
        return None
    origin = Origin(former=(f"c{previous}",), sha256=SNAPSHOT) if previous else None
    ids = f"c{identity.token}", f"{number}-{identity.member}", f"t{identity.token}"
    return Identity(cluster_id=ids[0], member_id=ids[1], token=ids[2], origin=origin)


@cache
def restore_of(number: int, restore: real.Restore | None, *, former_data_lost: bool) -> RestoreRecord | None:
    if restore is None:
        return None
    return RestoreRecord(
        token=f"t{restore.token}",
        members=initial_cluster([etcd(f"m{one}") for one in restore.members]),
        origin=Origin(former=(), sha256=SNAPSHOT),
        source="a backup",
        cluster_id=f"c{restore.token}",
        member_id=f"{number}-1",
        begun=restore.begun,
        beside=not restore.placed,
        bump=9,
        undo=restore.undo,
        former_data_lost=former_data_lost,
    )


@cache
def initial_of(initial: real.Initial | None) -> InitialSettings | None:
    if initial is None:
        return None
    members = initial_cluster([etcd(f"m{number}") for number in initial.members])
    return InitialSettings(state=initial.state, token=f"t{initial.token}", cluster=members)
