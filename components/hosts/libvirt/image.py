"""Gets the image of the VMs onto this machine and checks it, before a hypervisor gets it."""

import asyncio
from pathlib import Path

import pulumi

from etcd_cluster.components.artifacts import artifacts

DOWNLOADS = Path(".cache/downloads")


def is_url(source: str) -> bool:
    """Whether the source has to be downloaded first."""
    return source.startswith(("https://", "http://"))


def local_path(source: str, sha256: str) -> Path:
    """Where the image is, or will be, on this machine."""
    return DOWNLOADS / sha256 if is_url(source) else Path(source)


def ensure_image(source: str, sha256: str) -> None:
    """Downloads the file if necessary, and checks it; ArtifactError if that fails."""
    path = local_path(source, sha256)
    try:
        if is_url(source):
            artifacts.download_file(source, sha256, path)
        else:
            artifacts.verify_file(path, sha256)
    except OSError as problem:
        raise artifacts.ArtifactError(f"{source} could not be read: {problem}") from None


def image_hooks(source: str, sha256: str) -> pulumi.ResourceHookBinding:
    """The hook before a volume is created from the image."""

    async def hook(_: pulumi.ResourceHookArgs) -> None:
        await asyncio.to_thread(ensure_image, source, sha256)

    return pulumi.ResourceHookBinding(before_create=[hook])
