"""Selects the lines of a member's journal that explain why it is unhealthy. Pure."""

import re
from collections.abc import Sequence

from etcd_cluster.state.observed import ObservedHost

MOST_LINES = 5
START = re.compile("^Starting etcd.*$", re.MULTILINE)  # systemd prints it before each attempt
FAILED = "etcd.service: Failed with result"  # systemd prints it after a failed attempt
STARTED = "Started etcd"
WARNING = "warn: "
PROCESS = "process: "  # from process_state.sh
LAST_LINES = 3
NUMBER = re.compile(r"\d+")
# Lines that every start, stop or crash prints, regardless of the cause.
ROUTINE = re.compile(
    r"^(?:$|\s|info: |debug: |goroutine |created by |\S+\(.*\)$|-- )"  # includes Go's stack traces
    r"|^(?:Started|Stopping|Stopped|Failed to start) etcd"
    r"|^etcd.service: (?:Scheduled restart|Service RestartSec|Failed with result|Consumed"
    r"|Deactivated successfully|Succeeded)"
    r"|Running http and grpc server on single port|simple token is not cryptographically signed"
    r"|use of closed network connection|http: Server closed"
)


def is_stalled(host: ObservedHost) -> bool:
    """Return whether etcd does not answer, and its process neither computes nor reads."""
    return not host.status and f"{PROCESS}it makes no progress" in host.journal


def last_attempt(host: ObservedHost) -> str:
    """Return the journal since etcd's last start. Earlier starts may have failed differently.

    In a crash loop, a start that has no result yet does not show the error, so the previous start
    is included.
    """
    *_, previous, last = ["", *START.split(host.journal)]
    if host.unit.has_crashed and FAILED in previous and FAILED not in last and STARTED not in last:
        return previous + last
    return last


def evidence(host: ObservedHost) -> tuple[str, ...]:
    """Return the member's latest errors and warnings, and what its process lacks or waits for.

    A process that does not answer, and has logged no warning, shows its last lines instead.
    """
    lines = last_attempt(host).splitlines()
    logged = [line for line in lines if line and not line.startswith(PROCESS)]
    problems = _latest_problems(logged)
    is_silent = host.running and not host.status
    has_own_problems = any("etcdctl: " not in line for line in problems)
    last = () if has_own_problems or not is_silent else logged[-LAST_LINES - len(problems) :]
    return (*(last or problems), *(line for line in lines if line.startswith(PROCESS)))


def _latest_problems(lines: Sequence[str]) -> tuple[str, ...]:
    """Return the latest distinct errors and warnings, in the order of the journal.

    Errors take precedence, so that the warnings of a new start never displace them. Lines that
    differ only in numbers, such as a client's port, count as one.
    """
    latest: dict[str, str] = {}
    for line in reversed(lines):
        if not ROUTINE.search(line):
            latest.setdefault(NUMBER.sub("", line), line)
    errors_first = sorted(latest.values(), key=lambda line: line.startswith(WARNING))
    return tuple(line for line in reversed(latest.values()) if line in errors_first[:MOST_LINES])
