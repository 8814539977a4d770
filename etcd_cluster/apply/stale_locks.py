"""Deletes the locks and leader keys that a restored snapshot has brought back."""

from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import suppress

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.common.grpc_batch import Call
from etcd_cluster.common.protobuf import bytes_in, message_fields, number_field
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.restore.patroni import role_keys
from etcd_cluster.ssh.grpc_calls import call_all
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.restores import LONGEST_LOCK, SnapshotClients

LEASES_PER_SCRIPT = 100  # a few seconds of work
LEASES_PER_CONNECTION = 1000  # etcd takes a second to close each
GRANTED_TTL, KEYS = 4, 5  # fields of LeaseTimeToLiveResponse
KEYS_PER_REQUEST = 2000  # etcd holds their values in memory while it answers

CallAll = Callable[[str, Mapping[str, bytes]], Awaitable[dict[str, bytes]]]  # messages, by lease


async def delete_stale_locks(
    name: str, endpoint: str, clients: SnapshotClients, hosts: Hosts, seconds: float
) -> None:
    """Delete Patroni's role keys, and revoke short leases with keys, except Kubernetes leases.

    Each script runs on the host of member `name`, for up to `seconds`. Clients are locked out
    during this time, so leases without keys are skipped.
    """

    async def run(script: str, **values: str) -> str:
        return await hosts.run(name, Script(script, {"ENDPOINT": endpoint, **values}), seconds)

    async def call(method: str, messages: Mapping[str, bytes]) -> dict[str, bytes]:
        calls = {lease: Call(f"Lease/{method}", message) for lease, message in messages.items()}
        with suppress(ScriptError):  # etcdctl repeats what has failed, and reports the error
            answers = await call_all(name, endpoint, calls, hosts, seconds, changes=True)
            return {lease: one.message for lease, one in answers.items() if not one.error}
        return {}

    rules = {"SPARED": "\n".join(clients.kubernetes), "LONGEST": str(LONGEST_LOCK)}
    await run("end_locks", KEYS="\n".join(role_keys(clients.patroni)), LEASES="", **rules)
    printed = await run("find_leases", PAGE=str(KEYS_PER_REQUEST), FEW=str(LEASES_PER_SCRIPT))
    leases = printed.split()
    if len(leases) > LEASES_PER_SCRIPT:  # etcdctl needs two processes for each
        leases = [
            lease
            for batch in _with_progress(leases, LEASES_PER_CONNECTION)
            for lease in await _revoke_together(batch, clients, call)
        ]
    for batch in _with_progress(leases, LEASES_PER_SCRIPT):
        await run("end_locks", KEYS="", LEASES="\n".join(batch), **rules)


def _with_progress(leases: Sequence[str], size: int) -> Iterator[Sequence[str]]:
    for done in range(0, len(leases), size):
        print_progress(f"deleting stale locks: {done} of {len(leases)} leases checked")
        yield leases[done : done + size]


async def _revoke_together(
    leases: Sequence[str], clients: SnapshotClients, call: CallAll
) -> list[str]:
    """Revoke the leases that are locks, and return those for which a request has failed."""
    with_keys = number_field(2, 1)
    described = await call("LeaseTimeToLive", {one: _id_field(one) + with_keys for one in leases})
    locks = {one: _id_field(one) for one in described if _is_lock(described[one], clients)}
    revoked = await call("LeaseRevoke", locks)
    return [one for one in leases if one not in described or (one in locks and one not in revoked)]


def _id_field(lease: str) -> bytes:
    return number_field(1, int(lease, 16))


def _is_lock(description: bytes, clients: SnapshotClients) -> bool:
    """Return whether the described lease must be revoked. end_locks.sh has the same rule."""
    keys = bytes_in(description, KEYS)
    spared = tuple(prefix.encode() for prefix in clients.kubernetes)
    is_short = int(dict(message_fields(description)).get(GRANTED_TTL, 0)) <= LONGEST_LOCK
    return is_short and bool(keys) and not any(key.startswith(spared) for key in keys)
