"""Evaluates trial runs of the systemd sandboxes for etcd and for copies of its data. Pure."""

import shlex
from collections.abc import Iterator, Sequence

from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.preflight.facts import FailedSandbox
from etcd_cluster.preflight.finding import ON_HOST, Finding, error, warning

# The data directory does not exist yet, and other programs can run as the user of the trial.
NOT_TRIED = ("ReadWritePaths=", "RemoveIPC=")
# An older systemd ignores these in a unit file, but systemd-run refuses them.
FIRST_SYSTEMD = {
    "ProtectHostname": 242,
    "RestrictSUIDSGID": 242,
    "ProtectKernelLogs": 244,
    "ProtectClock": 245,
    "ProtectProc": 247,
}
FIRST_STATUS_OF_SYSTEMD = 200  # statuses from here up mean that systemd failed before exec
CAUSES = {
    217: "systemd cannot set up the user or its namespace",
    225: "systemd cannot create a network namespace",
    226: "systemd cannot set up the mounts",
}
TITLES = {"member": "the sandbox of etcd.service", "copy": "the sandbox for copies of the data"}


def sandbox_settings(unit: str) -> list[str]:
    """Return the sandbox settings to try: the last paragraph of [Service] in etcd.service."""
    paragraph = unit.partition("\n\n[Install]")[0].rpartition("\n\n")[2]
    return [line for line in paragraph.splitlines() if not line.startswith(("#", *NOT_TRIED))]


def unknown_settings(systemd: int) -> list[str]:
    """Return the sandbox settings that this systemd version does not support."""
    return [name for name, first in FIRST_SYSTEMD.items() if systemd < first]


def check_sandboxes(failures: Sequence[FailedSandbox]) -> Iterator[Finding]:
    """Report sandboxes that do not start. Only etcd's own sandbox causes an error."""
    for failure in failures:
        title = TITLES[failure.kind]
        journal = with_commands(
            f"to see the reason, {ON_HOST}", f"journalctl -u {shlex.quote(failure.unit)}"
        )
        if not failure.status:
            why = failure.output or "its trial was killed, or did not finish in time"
            yield warning("sandbox", f"{title} was not checked: {why}", journal)
            continue
        found = f"{title} does not start: {_cause(failure)}"
        fix = (
            "if this host is a container, start it with the capabilities CAP_SYS_ADMIN and "
            f"CAP_SYS_PTRACE.\nOtherwise, {journal}"
        )
        if failure.kind == "member":
            yield error("sandbox", found, fix)
        else:
            users = "Drills need it, and so do restores of single keys or from a stopped member"
            yield warning("sandbox", f"{found}. {users}", fix)


def _cause(failure: FailedSandbox) -> str:
    if failure.status < FIRST_STATUS_OF_SYSTEMD and failure.output:
        return failure.output.rstrip(".")
    cause = CAUSES.get(failure.status, "its trial failed")
    return f"{cause} (status {failure.status})"
