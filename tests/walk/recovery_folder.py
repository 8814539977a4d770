"""Keeps what commands save in .recovery/ in the world, because all copies of a world share one real directory."""

import hashlib
import shutil
from collections.abc import Iterator
from contextlib import contextmanager

from tests.walk.edges import folders
from tests.walk.world import World


@contextmanager
def recovery_folder(world: World, *, is_destroy: bool) -> Iterator[None]:
    """Give one command an empty folder, or one that cannot be written, and record its files afterwards.

    Only the recovery page of a destroy counts, because each `pulumi up` can have run on another machine.
    """
    folder = folders[-1] / ".recovery"
    if is_destroy and world.is_project_read_only:
        folder.touch()  # permissions would not stop root
    try:
        yield
    finally:
        if folder.is_dir():
            world.has_recovery_page |= is_destroy and any(folder.rglob("*.md"))
            for snapshot in folder.rglob("*.db"):
                checksum = hashlib.sha256(snapshot.read_bytes()).hexdigest()
                world.files[f"{folder.name}/{checksum}"] = checksum
            shutil.rmtree(folder)
        folder.unlink(missing_ok=True)
