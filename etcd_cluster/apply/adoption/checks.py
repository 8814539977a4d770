"""Compares data checksums and takes a snapshot before members are taken over."""

import asyncio
import json

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.errors import ChangedError, RefusalError, ScriptError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.apply.scripts import etcdctl_seconds
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.adoption.former_etcd import request_variables
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.adoption.stages import former_etcds
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

SNAPSHOT = "before-adoption.db"
REPLACE_MEMBER = ByHand(
    task="replace_former_member",
    text="remove the member with the other checksum, and add it again without data",
)


async def ask_former(
    name: str, former: FormerEtcd, arguments: str, desired: Desired, hosts: Hosts
) -> str:
    """Run etcdctl against the etcd that is being adopted on this host, and return the output."""
    variables = {**_variables(name, former, desired), "ARGUMENTS": arguments}
    return await hosts.run(name, Script("adoption_request", variables))


async def compare_data(observation: Observation, desired: Desired, hosts: Hosts) -> None:
    """Raise RefusalError if the members to adopt have different data at the same revision.

    After the adoption, etcd makes the same comparison at each start, so a member with different
    data would never start again. Nothing is compared if the cluster has only one member, or if a
    member has already been adopted.
    """
    formers = former_etcds(observation)
    if len(formers) < len(desired.members) or len(formers) == 1:
        return
    revision = min(status.revision for status in observation.statuses.values())
    try:
        hashes = await _read_hashes(formers, revision, desired, hosts)
    except ScriptError as error:
        if "compacted" not in error.stderr:
            raise
        hashes = await _read_hashes(formers, 0, desired, hosts)  # nothing was written since then
    if len({covered for covered, _ in hashes.values()}) > 1:
        raise ChangedError("the members were not at one revision when their data was compared")
    if len({checksum for _, checksum in hashes.values()}) > 1:
        checksums = ", ".join(f"{name} {checksum}" for name, (_, checksum) in hashes.items())
        raise RefusalError(
            f"the members have different data at the revision {revision}. "
            f"Their checksums are: {checksums}. No member was taken over.",
            fix_option(REPLACE_MEMBER, AGAIN),
        )


async def _read_hashes(
    formers: dict[str, FormerEtcd], revision: int, desired: Desired, hosts: Hosts
) -> dict[str, tuple[tuple[int, int], int]]:
    """Return ((first revision, last revision), checksum) for each member."""
    arguments = f"-w json endpoint hashkv --rev={revision}"
    outputs = await asyncio.gather(
        *(ask_former(name, former, arguments, desired, hosts) for name, former in formers.items())
    )
    hashes = {}
    for name, output in zip(formers, outputs, strict=True):
        answer = json.loads(output)[0]["HashKV"]
        covered = (answer.get("compact_revision", 0), revision or answer["header"]["revision"])
        hashes[name] = (covered, answer.get("hash", 0))
    return hashes


async def keep_former_snapshot(
    name: str, former: FormerEtcd, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Save a verified snapshot of the etcd to adopt on its host, and print the path."""
    variables = {
        **_variables(name, former, desired),
        "RELEASE": desired.target(name).file_set.release,
        "NAME": SNAPSHOT,
        "SIZE": str(observation.statuses[name].db_size),
    }
    path = await hosts.run(name, Script("adoption_snapshot", variables))
    print_progress(
        f"verified snapshot from before the takeover on the host of {name}: {path.strip()}"
    )


def _variables(name: str, former: FormerEtcd, desired: Desired) -> dict[str, str]:
    return request_variables(former, desired, name, int(etcdctl_seconds(desired)))
