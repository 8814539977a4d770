"""Validation rules for the VM image: its files exist and have checksums."""

import re
from collections.abc import Iterator

from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.files import (
    ANOTHER_SHA512,
    CHECKSUMS,
    DAMAGED,
    Files,
    published_checksum_of,
)
from etcd_cluster.config.hosts import Image
from etcd_cluster.config.partial import Draft, has_valid
from etcd_cluster.config.types import WEB_URL

FILE_KEYS = ("source", "sha256", "kernel", "kernel_sha256", "initrd", "initrd_sha256")


def check_vms_have_image(draft: Draft) -> Iterator[Violation]:
    """Check that `image` is set if any member runs on a VM."""
    if draft.vm_members and not draft.has_image:
        yield Violation(
            key="image",
            value=None,
            problem=f"is missing, and {', '.join(sorted(draft.vm_members))} need an image",
            fix="set image.source to a qcow2 file or to the https URL of a cloud image, "
            "and set image.sha256",
        )


def check_boot_keys(draft: Draft) -> Iterator[Violation]:
    """Check that `kernel`, `initrd` and `cmdline` are either all set or all unset."""
    image = draft.image
    if not has_valid(image, "kernel", "initrd", "cmdline"):
        return
    values = {"kernel": image.kernel, "initrd": image.initrd, "cmdline": image.cmdline}
    set_keys = [name for name, value in values.items() if value is not None]
    verb = "is" if len(set_keys) == 1 else "are"
    for name in values:
        if set_keys and name not in set_keys:
            yield Violation(
                key=f"image.{name}",
                value=None,
                problem=f"is missing, but {' and '.join(set_keys)} {verb} set",
                fix="set all of kernel, initrd and cmdline, "
                "or none of them if the image has a boot loader",
            )


def check_image_files(draft: Draft) -> Iterator[Violation]:
    """Check that each VM image file is an existing local file or an https URL, with a checksum."""
    if not has_valid(draft.image, *FILE_KEYS):
        return
    for name, (source, sha256) in image_files(draft.image).items():
        if source is None:
            continue
        if "://" in source:
            yield from _check_url(name, source, sha256)
        else:
            yield from _check_local_file(name, source, sha256, draft.files)


def _check_url(name: str, url: str, sha256: str | None) -> Iterator[Violation]:
    if not (url.startswith("https://") and re.fullmatch(WEB_URL, url)):
        problem = "is neither a file nor an https URL"
        fix = "write the path of a file, or an https URL"
    elif sha256 is None:
        problem = "has no checksum"
        fix = f"set {_checksum_key(name)}"
    else:
        return
    yield Violation(key=f"image.{name}", value=format_value(url), problem=problem, fix=fix)


def _check_local_file(
    name: str, path: str, sha256: str | None, files: Files
) -> Iterator[Violation]:
    checksum = sha256 or published_checksum_of(path, files)
    if not files.exists(path):
        problem = "does not exist"
        fix = "correct the path, or copy the file to this path"
    elif checksum == DAMAGED:
        problem, fix = ANOTHER_SHA512
    elif checksum is None:
        problem = "has no checksum"
        fix = f"set {_checksum_key(name)}, or add a {CHECKSUMS} file in the same directory"
    else:
        return
    yield Violation(key=f"image.{name}", value=format_value(path), problem=problem, fix=fix)


def _checksum_key(name: str) -> str:
    return "image.sha256" if name == "source" else f"image.{name}_sha256"


def image_files(image: Image) -> dict[str, tuple[str | None, str | None]]:
    """Return (path or URL, configured SHA-256) under the keys `source`, `kernel` and `initrd`."""
    return {
        "source": (image.source, image.sha256),
        "kernel": (image.kernel, image.kernel_sha256),
        "initrd": (image.initrd, image.initrd_sha256),
    }


RULES = (check_vms_have_image, check_boot_keys, check_image_files)
