"""Reports the progress of volume uploads, and retries an upload that failed."""

import asyncio
from pathlib import Path
from typing import NamedTuple

import pulumi

from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.units import size_text
from etcd_cluster.components.engine import messages
from etcd_cluster.hypervisors.facts import parse_values
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh
from etcd_cluster.stack.vms import VOLUME
from etcd_cluster.state.recorded import Resources, find_resource

USES = ("baseVolumeId", "kernel", "initrd", "cloudinit")  # outputs that contain a volume ID
SECONDS = 15  # between two progress checks
STALLED = 4  # checks without progress


class VolumeSource(NamedTuple):
    """The file to upload as a libvirt volume, and the volume's `ignore_changes`."""

    path: str
    ignored: list[str]


def volume_source(resources: Resources, name: str, file: Path) -> VolumeSource:
    """Return the `source` input for volume `name`, altered to force a retry of a failed upload.

    After a failed upload, Pulumi records the volume without a size and attempts an update, which
    the provider does not support. Spelling the path differently makes Pulumi replace it instead.
    """
    recorded = find_resource(resources, VOLUME, name).outputs
    if "name" not in recorded or recorded.get("size") or _is_used(recorded["name"], resources):
        return VolumeSource(str(file), ["source"])
    is_same = recorded.get("source") == str(file)
    return VolumeSource(f"{file.parent}/./{file.name}" if is_same else str(file), [])


def _is_used(volume: str, resources: Resources) -> bool:
    """Return whether a recorded resource uses the volume.

    CRITICAL: replacing a volume first deletes all VMs that use it.
    """
    return any(volume in str(one.outputs.get(key)) for one in resources for key in USES)


async def watch_upload(uri: str, pool: str, volume: str, size: int) -> None:
    """Print an upload's progress until cancelled. If the upload stalls, print advice and return.

    If the pool fills up, the provider can wait forever, and the program cannot interrupt it.
    """
    sizes: list[int] = []
    while len(sizes) <= STALLED or sizes[-1] != sizes[-1 - STALLED]:
        await asyncio.sleep(SECONDS)
        sizes.append(await _stored_bytes(uri, pool, volume))
        progress = f"uploading to {uri}: {size_text(sizes[-1])} of {size_text(size)}"
        pulumi.log.info(progress, ephemeral=True)
    messages.warn(
        f"the volume {volume} on {uri} has not grown for {STALLED * SECONDS} s. If the pool {pool} "
        f"is full, press Ctrl-C twice, free up space, and run {quoted_pulumi('up')} again"
    )


async def _stored_bytes(uri: str, pool: str, volume: str) -> int:
    try:
        _, printed, _ = await virsh(uri, "vol-info", "--bytes", "--pool", pool, volume)
    except HypervisorError:
        return 0
    return int(parse_values(printed).get("allocation", 0))
