"""Why etcd does not run on a host, and what to do. A cause is named only if a fact or an error shows it. Pure."""

import re

from etcd_cluster.etcd import paths
from etcd_cluster.operations.state.observed import Host, Observation
from etcd_cluster.operations.state.units import size

# Errors of the write-ahead log, the raft log and the database (etcd: storage/wal, raft; bbolt: errors). Other errors
# also name these files, for example if the disk is full or the owner is wrong.
DAMAGE = re.compile(
    r"^(?:error|fatal|panic): .*?("
    r"walpb: crc mismatch|\[wal\] max entry size|wal: (?:conflicting|slice bounds|snapshot|file (?:not found|sequence))"
    r"|failed to (?:read|repair) WAL|Was the raft log corrupted|failed to recover v3 backend"
    r"|invalid database|checksum error|file size too small|assertion failed: Page|freepages: failed"
    r").*"
)
START = re.compile("^Starting etcd.*$", re.MULTILINE)  # systemd prints it before each attempt
FATAL = re.compile("^(?:fatal|panic|fatal error): .*|^etcd.service: Failed at step .*", re.MULTILINE)
EXIT = re.compile("^etcd.service: (?:Main|Control) process exited, .*", re.MULTILINE)
EMPTY_LOG = "member/wal is empty"  # from guard.sh, which runs as the user etcd
AGAIN = "then run 'pulumi up'"
DATA = paths.ROOT / "data"
NO_ACCESS = f"etcd cannot open its data. Run 'chown -R etcd: {DATA}/member' on the host"
NO_MEMORY = "etcd ends, because the host has too little memory. Add memory, or stop other programs"
KERNEL_LOG = "Check the disk with 'journalctl --dmesg' on the host"
FAILURES = {  # by the error with which etcd ends
    f"{DATA}/.*: permission denied": NO_ACCESS,
    "out of memory": NO_MEMORY,
    "no space left on device": f"etcd ends, because the disk of {DATA} is full ({{free}} free). Free up space",
    "read-only file system": f"etcd ends, because {DATA} is read-only. {KERNEL_LOG}. Mount it for writing",
    "input/output error": f"etcd ends, because a disk reports errors. {KERNEL_LOG}. Repair or replace it",
    r"listen tcp \S*:(\d+): bind: address already in use": (
        "etcd cannot start, because another program uses the port {}. 'ss -ltnp' on the host shows which one. Stop it"
    ),
    r"listen tcp (\S+):\d+: bind: cannot assign requested address": (
        "etcd cannot start, because the host does not have the address {}. Add it"
    ),
}


def cause(host: Host, seen: Observation) -> str:
    """Why etcd does not run, and what to do; empty if it runs, or if the cause is not known."""
    if host.status:
        return ""
    return unmounted(host) or damage(host, seen) or _masked(host) or failure(host)


def unmounted(host: Host) -> str:
    """The cause and the fix if the file system with the data is not mounted."""
    if not host.unmounted:
        return ""
    return (
        f"etcd cannot start, because {host.unmounted} is not mounted. Attach its disk and mount it, {AGAIN}. If the "
        "disk is lost, mount an empty file system there"
    )


def damage(host: Host, seen: Observation) -> str:
    """Why etcd cannot start with its data, and what to do; empty if the data are not damaged.

    While etcd starts for the first time, the journal may still end with the errors of former data.
    """
    if host.status or not (host.unit.restarts or host.unit.has_failed):
        return ""
    errors = [found for line in _last_attempt(host).splitlines() if (found := DAMAGE.match(line))]
    if not errors:
        return ""
    fix = (
        f"The other members have quorum: raise `rebuild` of {host.name} and run 'pulumi up', then {host.name} gets the "
        "data from them (docs/members.md)"
        if seen.entries is not None
        else "The cluster has no quorum: docs/recovery.md shows how to repair it"
    )
    return f"etcd cannot start, because the data of {host.name} are damaged ({errors[-1][1]}). {fix}"


def failure(host: Host) -> str:
    """The cause and the fix if the last attempt of etcd failed because of its host. After the fix, it can start."""
    if host.status or not host.unit.has_failed:
        return ""
    if host.has_wrong_owner:
        return "etcd cannot start, because the user etcd is missing or does not own its files. Run 'pulumi up'"
    if host.data and not host.unmounted and EMPTY_LOG in _last_attempt(host):
        return f"{NO_ACCESS}, {AGAIN}"
    if host.unit.result == "oom-kill":
        return f"{NO_MEMORY}, {AGAIN}"
    for pattern, words in FAILURES.items():
        if found := re.search(pattern, last_error(host)):
            return f"{words.format(*found.groups(), free=size(host.disk_free))}, {AGAIN}"
    return ""


def last_error(host: Host) -> str:
    """The line of the journal with which etcd ended; empty if it has not failed, or if there is no such line."""
    if not host.unit.has_failed:
        return ""
    attempt = _last_attempt(host)
    lines: list[str] = FATAL.findall(attempt) or EXIT.findall(attempt)
    return lines[-1] if lines else ""


def _masked(host: Host) -> str:
    if host.unit.load != "masked":
        return ""
    return f"etcd.service is masked. Find out why. Run 'systemctl unmask etcd.service' on the host, {AGAIN}"


def _last_attempt(host: Host) -> str:
    """The end of the journal, without earlier attempts: they may have failed for another reason."""
    return START.split(host.journal)[-1]
