"""Repeats the warnings of `install` under Diagnostics. Pulumi shows them only as progress."""

import pulumi

from etcd_cluster.components.engine import messages


class InstallWarnings:
    """Prints what `install` reported on one host, if it ran in this run and printed a warning.

    The state also has the output of earlier runs, but its cause may have been fixed since.
    """

    def __init__(self, name: str, member: str) -> None:
        self._member = member
        self._has_run = False
        self.hook = pulumi.ResourceHook(f"{name}-install-runs", self._note_run)  # before it runs

    def watch(self, stderr: pulumi.Output[str]) -> pulumi.Output[None]:
        """Print the warnings in the error output of `install` as soon as it is known."""
        return stderr.apply(self._print)

    def _note_run(self, _: pulumi.ResourceHookArgs) -> None:
        self._has_run = True

    def _print(self, stderr: str | None) -> None:
        if self._has_run and stderr and "warning: " in stderr:
            messages.warn(f"the installation on the host of {self._member} reported:\n{stderr}")
