"""The image of the VMs: its files exist and have checksums."""

import re
from collections.abc import Iterator

from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.files import ANOTHER_SHA512, CHECKSUMS, DAMAGED, checksum_beside
from etcd_cluster.config.hosts import Image
from etcd_cluster.config.partial import Draft
from etcd_cluster.config.types import WEB


def image_for_virtual_members(draft: Draft) -> Iterator[Violation]:
    """VMs need an image."""
    if draft.vm_members and not draft.has_image:
        yield Violation(
            key="image",
            value=None,
            problem=f"is missing, and {', '.join(sorted(draft.vm_members))} need an image",
            fix="set image.source to a qcow2 file or to the https URL of a cloud image, and set image.sha256",
        )


def image_parts(draft: Draft) -> Iterator[Violation]:
    """Either all of kernel, initrd and cmdline are set, or none."""
    image = draft.image
    if image is None:
        return
    parts = {"kernel": image.kernel, "initrd": image.initrd, "cmdline": image.cmdline}
    there = [name for name, value in parts.items() if value is not None]
    for name in parts:
        if there and name not in there:
            yield Violation(
                key=f"image.{name}",
                value=None,
                problem=f"is missing, but {' and '.join(there)} {'is' if len(there) == 1 else 'are'} set",
                fix="set all of kernel, initrd and cmdline, or none of them if the image has a boot loader",
            )


def image_checksums(draft: Draft) -> Iterator[Violation]:
    """Everything that a VM boots has a checksum."""
    if draft.image is None:
        return
    for name, (source, sha256) in image_files(draft.image).items():
        if source is None:
            continue
        remote = "://" in source
        checksum = sha256 or (None if remote else checksum_beside(source, draft.files))
        if remote and not (source.startswith("https://") and re.fullmatch(WEB, source)):
            problem, fix = (
                "is neither a file nor an https URL",
                "write the path of a file, or an https URL",
            )
        elif not remote and not draft.files.exists(source):
            problem, fix = "does not exist", "correct the path, or copy the file to this path"
        elif checksum == DAMAGED:
            problem, fix = ANOTHER_SHA512
        elif checksum is None:
            field = "image.sha256" if name == "source" else f"image.{name}_sha256"
            problem = "has no checksum"
            fix = f"set {field}" + (
                "" if remote else f", or add a {CHECKSUMS} file in the same directory"
            )
        else:
            continue
        yield Violation(key=f"image.{name}", value=format_value(source), problem=problem, fix=fix)


def image_files(image: Image) -> dict[str, tuple[str | None, str | None]]:
    """Each file of an image, with its checksum from the configuration."""
    return {
        "source": (image.source, image.sha256),
        "kernel": (image.kernel, image.kernel_sha256),
        "initrd": (image.initrd, image.initrd_sha256),
    }


RULES = (image_for_virtual_members, image_parts, image_checksums)
