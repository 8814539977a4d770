"""Why etcd does not run on a host, and what to do. A cause is named only if a fact or an error shows it. Pure."""

import re

from etcd_cluster.etcd import paths
from etcd_cluster.operations.state.desired import Record
from etcd_cluster.operations.state.fixes import (
    UP,
    Action,
    ByHand,
    Fix,
    FreeSpace,
    Mount,
    OnHost,
    Wait,
    rebuild_action,
    way,
)
from etcd_cluster.operations.state.inventory import INSTALL_AGAIN, describe_missing
from etcd_cluster.operations.state.observed import Observation, ObservedHost
from etcd_cluster.operations.state.units import size_text

# Errors of the write-ahead log, the raft log and the database (etcd: storage/wal, raft; bbolt: errors). Other errors
# also name these files, for example if the disk is full or the owner is wrong.
DAMAGE = re.compile(
    r"^(?:error|fatal|panic): .*?("
    r"walpb: crc mismatch|\[wal\] max entry size|wal: (?:conflicting|slice bounds|snapshot|file (?:not found|sequence))"
    r"|failed to (?:read|repair) WAL|Was the raft log corrupted|failed to recover v3 backend"
    r"|invalid database|checksum error|file size too small|assertion failed: Page|freepages: failed"
    r"|proto: (?:wrong wireType|illegal|\w+: (?:illegal|wiretype))"
    r").*"
)
START = re.compile("^Starting etcd.*$", re.MULTILINE)  # systemd prints it before each attempt
FATAL = re.compile(
    "^(?:fatal|panic|fatal error): .*|^etcd.service: Failed at step .*", re.MULTILINE
)
EXIT = re.compile("^etcd.service: (?:Main|Control) process exited, .*", re.MULTILINE)
EMPTY_LOG = "member/wal is empty"  # from guard.sh, which runs as the user etcd
DATA = f"{paths.ROOT}/data"
KERNEL_LOG = "'journalctl --dmesg' on the host shows the errors of the disk."


class Cause(Record):
    """Why a member is not healthy, and the fix. No fix: the member waits for others, or the plan repairs it."""

    words: str
    fix: Fix = ()


def known_cause(host: ObservedHost, seen: Observation) -> Cause | None:
    """Why etcd does not run, and what to do; None if it runs, or if the cause is not known."""
    if host.status:
        return None
    if host.defragmenting:
        return Cause(
            words="etcd defragments its database",
            fix=(way(Wait(until="the defragmentation ends")),),
        )
    return (
        mount_cause(host)
        or damage_cause(host, seen)
        or _masked(host)
        or failure_cause(host)
        or _lost_files(host)
    )


def mount_cause(host: ObservedHost) -> Cause | None:
    """The cause if the file system with the data is not mounted."""
    if not host.unmounted:
        return None
    return Cause(
        words=f"etcd cannot start, because {host.unmounted} is not mounted",
        fix=(
            way(Mount(member=host.name, path=host.unmounted), UP),
            way(
                Mount(member=host.name, path=host.unmounted, empty=True),
                UP,
                when="the disk is lost",
            ),
        ),
    )


def damage_cause(host: ObservedHost, seen: Observation) -> Cause | None:
    """The cause if etcd cannot start with its data. Without quorum, only a restore helps: that is no fix of one member.

    While etcd starts for the first time, the journal may still end with the errors of former data.
    """
    if host.status or not (host.unit.restarts or host.unit.has_failed):
        return None
    errors = [found for line in _last_attempt(host).splitlines() if (found := DAMAGE.match(line))]
    if not errors:
        return None
    from_others = way(
        rebuild_action(host.name),
        UP,
        note=f"Then {host.name} gets the data from the other members.",
    )
    return Cause(
        words=f"etcd cannot start, because the data of {host.name} are damaged ({errors[-1][1]})",
        fix=(from_others,) if seen.entries is not None else (),
    )


def failure_cause(host: ObservedHost) -> Cause | None:
    """The cause if the last attempt of etcd failed because of its host. After the fix, it can start."""
    if host.status or not host.unit.has_failed:
        return None
    if host.has_wrong_owner and host.data:  # without data, no run starts this member
        return _then_up(
            "etcd cannot start, because the user etcd is missing or does not own its files"
        )
    error = last_error(host)
    unreadable = host.data and not host.unmounted and EMPTY_LOG in _last_attempt(host)
    if unreadable or re.search(f"{DATA}/.*: permission denied", error):
        chown = OnHost(members=(host.name,), command=f"chown -R etcd: {DATA}/member")
        return _then_up("etcd cannot open its data", chown)
    if host.unit.result == "oom-kill" or "out of memory" in error:
        more = _by_hand(host, "add_memory", "add memory, or stop other programs")
        return _then_up("etcd ends, because the host has too little memory", more)
    return _of_disk(host, error) or _of_network(host, error)


def _of_disk(host: ObservedHost, error: str) -> Cause | None:
    if "no space left on device" in error:
        words = f"etcd ends, because the disk of {DATA} is full ({size_text(host.disk_free)} free)"
        return _then_up(words, FreeSpace(member=host.name, path=DATA))
    if "read-only file system" in error:
        mount = _by_hand(host, "mount_for_writing", "mount it for writing")
        return _then_up(f"etcd ends, because {DATA} is read-only", mount, note=KERNEL_LOG)
    if "input/output error" in error:
        repair = _by_hand(host, "repair_disk", "repair or replace the disk")
        return _then_up("etcd ends, because a disk reports errors", repair, note=KERNEL_LOG)
    return None


def _of_network(host: ObservedHost, error: str) -> Cause | None:
    if found := re.search(r"listen tcp \S*:(\d+): bind: address already in use", error):
        stop = _by_hand(host, "free_port", "stop the program that 'ss -ltnp' shows on the host")
        return _then_up(
            f"etcd cannot start, because another program uses the port {found[1]}", stop
        )
    if found := re.search(r"listen tcp (\S+):\d+: bind: cannot assign requested address", error):
        add = _by_hand(host, "add_address", "add the address")
        return _then_up(
            f"etcd cannot start, because the host does not have the address {found[1]}", add
        )
    return None


def unknown_cause(host: ObservedHost, seen: Observation) -> Cause:
    """What is known if etcd does not answer, and no cause is found."""
    why = host.complaint or last_error(host)
    return Cause(
        words=f"etcd does not answer clients ({host.unit}{'; ' + why if why else ''})",
        fix=_try(host, seen),
    )


def _try(host: ObservedHost, seen: Observation) -> Fix:
    quorum = seen.entries is not None
    if host.restore and host.restore.begun:
        return ()
    if not host.data:
        return (way(UP),) if quorum and host.identity else ()
    if host.unit.has_failed and host.current == host.last_good:
        remove = _by_hand(
            host, "read_journal", "remove the cause that 'journalctl -u etcd' shows on the host"
        )
        again = (
            [way(rebuild_action(host.name), UP, when="only the data of this member are the cause")]
            if quorum
            else []
        )
        return (way(remove, UP), *again)
    if host.identity and not host.unit.started:
        return (way(OnHost(members=(host.name,), command="systemctl start --no-block etcd")),)
    return ()


def last_error(host: ObservedHost) -> str:
    """The line of the journal with which etcd ended; empty if it has not failed, or if there is no such line."""
    if not host.unit.has_failed:
        return ""
    attempt = _last_attempt(host)
    lines: list[str] = FATAL.findall(attempt) or EXIT.findall(attempt)
    return lines[-1] if lines else ""


def _masked(host: ObservedHost) -> Cause | None:
    if host.unit.load != "masked":
        return None
    unmask = OnHost(members=(host.name,), command="systemctl unmask etcd.service")
    return Cause(
        words="etcd.service is masked", fix=(way(unmask, UP, when="nobody needs it masked"),)
    )


def _lost_files(host: ObservedHost) -> Cause | None:
    if host.missing and host.data:
        return Cause(words=f"its host lacks {describe_missing(host.missing)}", fix=INSTALL_AGAIN)
    if host.current is None and host.identity and host.data and not host.restore:
        return Cause(
            words=f"its host lacks etcd.service, or a part of its revision in {paths.ROOT}"
        )
    return None


def _by_hand(host: ObservedHost, task: str, words: str) -> ByHand:
    return ByHand(task=task, words=words, members=(host.name,))


def _then_up(words: str, *actions: Action, note: str = "") -> Cause:
    return Cause(words=words, fix=(way(*actions, UP, note=note),))


def _last_attempt(host: ObservedHost) -> str:
    """The end of the journal, without earlier attempts: they may have failed for another reason."""
    return START.split(host.journal)[-1]
