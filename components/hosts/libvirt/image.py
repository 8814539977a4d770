"""Downloads and verifies the VM image locally, before it is uploaded to a hypervisor."""

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import pulumi

from etcd_cluster.components.artifacts import artifacts
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.uploads import watch_upload
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.image_checks import check_image
from etcd_cluster.hypervisors.images import is_url, local_path, read_image
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh
from etcd_cluster.stack.vms import SHORT, VOLUME

COPY_SECONDS = 1800


class StoredCopy(NamedTuple):
    """A volume on a hypervisor that contains one file of the image."""

    uri: str
    pool: str
    volume: str


def stored_copies(
    spec: ClusterSpec, state: RecordedState, kind: str, sha256: str
) -> Iterator[StoredCopy]:
    """Yield the copies of a VM image file with this checksum that are already on hypervisors."""
    for name, hypervisor in spec.hypervisors.items():
        recorded = state.recorded(VOLUME, f"-{name}-{kind}-{sha256[:SHORT]}").outputs
        if recorded.get("size"):
            yield StoredCopy(hypervisor.uri, recorded["pool"], recorded["name"])


def ensure_image(source: str, sha256: str, copies: Sequence[StoredCopy] = ()) -> None:
    """Download a VM image file if necessary and verify it. Raise ArtifactError on failure."""
    path = local_path(source, sha256)
    try:
        if is_url(source):
            _download(source, sha256, path, copies)
        else:
            artifacts.verify_file(path, sha256)
    except OSError as problem:
        fix = "Make the file readable for your user, or correct its path in `image`"
        raise artifacts.ArtifactError(f"{source} could not be read: {problem}.\n{fix}") from None


def _download(url: str, sha256: str, path: Path, copies: Sequence[StoredCopy]) -> None:
    """Download the file, or copy it from a hypervisor if its publisher replaced or removed it."""
    try:
        artifacts.download_file(url, sha256, path)
    except artifacts.ArtifactError as error:
        if not any(_fetch_copy(copy, sha256, path) for copy in copies):
            raise artifacts.ArtifactError(
                f"{error}\nIf the publisher has replaced or removed the image, copy {path} from a "
                "machine that has it. Or set `image` to another one, which rebuilds all VMs"
            ) from None


def _fetch_copy(copy: StoredCopy, sha256: str, path: Path) -> bool:
    messages.inform(f"the publisher no longer provides the image: copying it from {copy.uri}")
    with (
        TemporaryDirectory(dir=path.parent) as folder,
        suppress(HypervisorError, OSError, artifacts.ArtifactError),
    ):
        new = Path(folder, sha256)
        command = ("vol-download", "--pool", copy.pool, copy.volume, str(new))
        asyncio.run(virsh(copy.uri, *command, seconds=COPY_SECONDS))
        artifacts.verify_file(new, sha256).rename(path)
        return True
    return False


def _refuse_unusable_image(spec: ClusterSpec) -> None:
    """Raise ArtifactError if the VM image fails its preflight check, unless that is disabled."""
    if not spec.configuration.probe or "image" in spec.configuration.preflight.skip:
        return
    for finding in check_image(spec, read_image(spec.vm_image, searches=False)):
        if finding.level == "error":
            raise artifacts.ArtifactError(finding.text_with_fix)


def image_hooks(
    uri: str, source: str, sha256: str, copies: Sequence[StoredCopy], spec: ClusterSpec
) -> pulumi.ResourceHookBinding:
    """Return hooks that fetch an image file before its upload and report the upload's progress."""
    watches: list[asyncio.Task[None]] = []

    async def before(arguments: pulumi.ResourceHookArgs) -> None:
        await asyncio.to_thread(ensure_image, source, sha256, copies)
        if source == spec.vm_image.source:
            _refuse_unusable_image(spec)
        inputs = arguments.new_inputs or {}
        size = local_path(source, sha256).stat().st_size
        watches.append(asyncio.create_task(watch_upload(uri, inputs["pool"], inputs["name"], size)))

    async def after(_: pulumi.ResourceHookArgs) -> None:
        for watch in watches:
            watch.cancel()

    return pulumi.ResourceHookBinding(before_create=[before], after_create=[after])
