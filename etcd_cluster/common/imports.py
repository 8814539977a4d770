"""Speeds up large imports, and other short tasks that create many objects."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def without_garbage_collection() -> Iterator[None]:
    """Pause garbage collection. Then exclude all existing objects from later collections.

    That includes the collection at exit. It saves a tenth of the time of `status`. Frozen reference
    cycles are never freed, so use this only in a process that ends soon.
    """
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        gc.freeze()
        if was_enabled:
            gc.enable()
