"""Limits the memory that a small file can make this process use."""

import resource
from collections.abc import Iterator
from contextlib import contextmanager

UNPACKING = 512 << 20  # bytes. `xz -9` needs 65 MiB
TOO_MUCH = f"unpacking it needs more than {UNPACKING >> 20} MiB of memory"
_USERS_LIMIT = resource.getrlimit(resource.RLIMIT_AS)[0]


@contextmanager
def limited_memory(more: int = UNPACKING) -> Iterator[None]:
    """Make this process raise MemoryError if it grows by `more` bytes within the block.

    The headers of xz, tar and zip files decide how much Python allocates, and it has no option for
    a limit. Start no process within the block, because it would keep the limit.
    """
    import psutil  # noqa: PLC0415  slow to import

    before = resource.getrlimit(resource.RLIMIT_AS)
    limit = psutil.Process().memory_info().vms + more
    if _USERS_LIMIT != resource.RLIM_INFINITY:
        limit = min(limit, _USERS_LIMIT)
    resource.setrlimit(resource.RLIMIT_AS, (limit, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_AS, before)
