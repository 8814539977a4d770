"""Makes Pulumi show the reason for a failed command above its progress lines.

Under Diagnostics, Pulumi repeats all output of a failed command, so the reason would come last. An
error hook in the program cannot fix this: after the first error of a run, the program may have
exited, and Pulumi then prints the hook's failure instead of the reason.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from etcd_cluster.operations.commands.shared import diagnostics
from etcd_cluster.operations.commands.shared.declaration import CommandOptions, MemberOptions
from etcd_cluster.operations.errors import InvalidInputError, OperationError, StoppedError
from etcd_cluster.operations.progress import has_printed_progress
from etcd_cluster.operations.stack.pulumi_run import resource_urn


@contextmanager
def reason_first(options: CommandOptions, stdin: str) -> Iterator[None]:
    """Report an error raised in this context directly to Pulumi, if progress lines precede it."""
    try:
        yield
    except (InvalidInputError, StoppedError):
        raise
    except OperationError as error:
        if has_printed_progress() and (urn := own_urn(options, stdin)):
            diagnostics.report_to_engine(str(error), "ERROR", urn)
        raise


def own_urn(options: CommandOptions, stdin: str) -> str:
    """Return the URN of the resource that runs this command, or "" if it does not apply a plan.

    The URN is wrong for a cluster nested in a user's component. Pulumi then prints the reason in a
    separate section with the same heading.
    """
    from etcd_cluster.operations.stack import recorded  # noqa: PLC0415  slow to import

    if options.command == "converge":
        suffix = recorded.BOOTSTRAP if getattr(options, "bootstrap", False) else recorded.ROLLOUT
    elif options.command in {"join", "leave"} and isinstance(options, MemberOptions):
        suffix = f"-{options.member}{recorded.MEMBERSHIP}"
    else:
        return ""
    desired = recorded.RecordedInput.parse(stdin)
    types = f"{recorded.COMPONENT}${recorded.COMMAND}"
    return resource_urn(desired.stack, f"{types}{desired.cluster}{suffix}")
