"""Ends a refused run without the message that Pulumi prints for a crashed program."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager

import pulumi
from pulumi.runtime import stack

from etcd_cluster.components.engine.sdk import ALREADY_REPORTED

ERROR_WAS_SHOWN = 32  # sdk/python/cmd/pulumi-language-python-exec
# The SDK raises this after a resource has failed, whose error Pulumi shows.
ENGINE_HAS_STOPPED = "Resource monitor has terminated, shutting down"


@contextmanager
def exit_on_error() -> Iterator[None]:
    """Print a RunError and exit, so that Pulumi does not add "an unhandled error occurred".

    Use it once, in `__main__.py`. It also covers a RunError in an `apply` that runs later.
    """
    wait_for_rpcs = stack.wait_for_rpcs

    # The SDK raises the errors of `apply` from this function, after `__main__.py` has returned.
    async def wait_or_exit() -> None:
        stack.wait_for_rpcs = wait_for_rpcs
        with _error_as_exit():
            await wait_for_rpcs()

    try:
        with _error_as_exit():
            yield
    finally:
        stack.wait_for_rpcs = wait_or_exit  # type: ignore[assignment]


@contextmanager
def _error_as_exit() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        # The SDK can also raise it as the cause of another cancelled request.
        has_stopped = ENGINE_HAS_STOPPED in {str(error), str(error.__cause__)}
        if not has_stopped and not isinstance(error, ALREADY_REPORTED):
            if not isinstance(error, pulumi.RunError):
                raise
            pulumi.log.error(str(error))
        sys.exit(ERROR_WAS_SHOWN)
