"""Puts the reason of a failed command above its progress.

Under Diagnostics, Pulumi repeats all that a failed command has printed, so the reason comes last.
An error hook of the program cannot do this: after the first error of a run, the program may have
ended, and then Pulumi prints the failure of the hook in place of the reason.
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
    """Reports an error in this context to Pulumi, if progress lines would come before it."""
    try:
        yield
    except (InvalidInputError, StoppedError):
        raise
    except OperationError as error:
        if has_printed_progress() and (urn := own_urn(options, stdin)):
            diagnostics.report_to_engine(str(error), "ERROR", urn)
        raise


def own_urn(options: CommandOptions, stdin: str) -> str:
    """The resource that runs this command; empty if the command does not follow a plan.

    A cluster below a component of the user has other URNs. Then Pulumi prints the reason in a
    section of its own, which has the same heading.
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
