"""Deletes the locks and leader keys that a restored snapshot has brought back."""

from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.restore.patroni import role_keys
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.restores import LONGEST_LOCK, SnapshotClients

LEASES_PER_SCRIPT = 100  # a few seconds of work
KEYS_PER_REQUEST = 2000  # etcd holds their values in memory while it answers


async def delete_stale_locks(
    name: str, endpoint: str, clients: SnapshotClients, hosts: Hosts, seconds: float
) -> None:
    """Delete Patroni's role keys, and revoke short leases with keys, except Kubernetes leases.

    Each script runs on the host of member `name`, for up to `seconds`. Clients are locked out
    during this time, so leases without keys are skipped.
    """

    async def run(script: str, **values: str) -> str:
        return await hosts.run(name, Script(script, {"ENDPOINT": endpoint, **values}), seconds)

    rules = {"SPARED": "\n".join(clients.kubernetes), "LONGEST": str(LONGEST_LOCK)}
    await run("end_locks", KEYS="\n".join(role_keys(clients.patroni)), LEASES="", **rules)
    printed = await run("find_leases", PAGE=str(KEYS_PER_REQUEST), FEW=str(LEASES_PER_SCRIPT))
    leases = printed.split()
    for done in range(0, len(leases), LEASES_PER_SCRIPT):
        print_progress(f"deleting stale locks: {done} of {len(leases)} leases checked")
        batch = leases[done : done + LEASES_PER_SCRIPT]
        await run("end_locks", KEYS="", LEASES="\n".join(batch), **rules)
