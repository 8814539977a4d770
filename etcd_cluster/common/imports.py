"""Speeds up large imports, and other short tasks that create many objects."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def without_garbage_collection(*, freeze: bool = True) -> Iterator[None]:
    """Pause garbage collection. With `freeze`, exclude all existing objects from later collections.

    That includes the collection at exit, which takes 0.1 s otherwise. Frozen reference cycles are
    never freed, so do not freeze after work that a long-lived process can repeat.
    """
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if freeze:
            gc.freeze()
        if was_enabled:
            gc.enable()
