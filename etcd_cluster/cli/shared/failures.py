"""Makes a failed `pulumi up` show the cause once, at the end of its diagnostics.

The error of a failed command repeats everything that the command has printed. So progress lines go
directly to Pulumi's engine, and only the last messages are printed. They go to standard output,
which Pulumi does not also display while the command runs.

An error hook of the program cannot do this: after the first error of a run, the program may have
exited, and then Pulumi prints the failure of the hook instead of the cause.
"""

import sys
from contextlib import suppress

from etcd_cluster.cli.shared.declaration import MemberOptions
from etcd_cluster.cli.shared.ending import CommandRun
from etcd_cluster.common.command import CommandOptions
from etcd_cluster.local.progress import LINE_DISPLAYS
from etcd_cluster.stack.pulumi_run import current_run, resource_urn


def separate_progress_from_errors(options: CommandOptions, stdin: str, run: CommandRun) -> None:
    """If Pulumi started this process, send progress to Pulumi's display instead of stderr."""
    is_engine_listening = True

    def show(line: str, is_last: bool) -> bool:
        nonlocal is_engine_listening
        # A command that has not read a cluster is short, and must import nothing slow.
        if not (is_last or run.desired) or not current_run().engine:
            return False
        if is_last:
            with suppress(BrokenPipeError):
                sys.stdout.write(line)
                sys.stdout.flush()
            return True
        urn = own_urn(options, stdin)
        if not (urn and is_engine_listening):
            return False
        # Pulumi displays only the first line of an ephemeral message.
        is_engine_listening = all(
            current_run().report(part, "INFO", urn, ephemeral=True)
            for part in filter(None, line.splitlines())
        )
        return is_engine_listening

    LINE_DISPLAYS.add(show)


def own_urn(options: CommandOptions, stdin: str) -> str:
    """Return the URN of the resource that runs `converge`, `join` or `leave`; "" for others.

    The URN is wrong for a cluster nested in a user's component. Pulumi then shows the progress in a
    separate row with the same name.
    """
    from etcd_cluster.state import recorded  # noqa: PLC0415  slow to import

    if options.command == "converge":
        suffix = recorded.BOOTSTRAP if getattr(options, "bootstrap", False) else recorded.ROLLOUT
    elif options.command in {"join", "leave"} and isinstance(options, MemberOptions):
        suffix = f"-{options.member}{recorded.MEMBERSHIP}"
    else:
        return ""
    desired = recorded.RecordedInput.parse(stdin)
    types = f"{recorded.COMPONENT}${recorded.COMMAND}"
    return resource_urn(desired.stack, f"{types}{desired.cluster}{suffix}")
