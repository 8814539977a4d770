"""Ends a refused run without the message that Pulumi prints for a crashed program."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager

import pulumi

from etcd_cluster.common.sdk_parts import SdkPart
from etcd_cluster.components.engine.sdk import ALREADY_REPORTED

ERROR_WAS_SHOWN = 32  # sdk/python/cmd/pulumi-language-python-exec
# The SDK raises this after a resource has failed, whose error Pulumi shows.
ENGINE_HAS_STOPPED = "Resource monitor has terminated, shutting down"


@contextmanager
def exit_on_error() -> Iterator[None]:
    """Print a RunError and exit, so that Pulumi does not add "an unhandled error occurred".

    Use it once, in `__main__.py`. It also covers a RunError in an `apply` that runs later.
    """
    if (wait_for_rpcs := SdkPart.WAIT_FOR_RPCS.optional()) is None:
        yield
        return
    has_failed = False

    # The SDK raises the errors of `apply` from this function, after `__main__.py` has returned.
    # Exit only here: SDKs before 3.254 skip their cleanup if `__main__.py` exits, and can hang.
    async def wait_or_exit() -> None:
        SdkPart.WAIT_FOR_RPCS.override(wait_for_rpcs)
        try:
            await wait_for_rpcs()
        except Exception as error:
            _report(error)
            sys.exit(ERROR_WAS_SHOWN)
        if has_failed:
            sys.exit(ERROR_WAS_SHOWN)

    try:
        yield
    except Exception as error:
        _report(error)
        has_failed = True
        raise
    finally:
        SdkPart.WAIT_FOR_RPCS.override(wait_or_exit)


def _report(error: Exception) -> None:
    """Print a RunError, unless Pulumi has shown it. Raise any other error, because it is a bug."""
    # The SDK can also raise it as the cause of another cancelled request.
    has_stopped = ENGINE_HAS_STOPPED in {str(error), str(error.__cause__)}
    if has_stopped or isinstance(error, ALREADY_REPORTED):
        return
    if not isinstance(error, pulumi.RunError):
        raise error
    pulumi.log.error(str(error))
