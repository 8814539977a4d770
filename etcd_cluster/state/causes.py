"""Diagnoses why etcd is not running on a host, and provides the fix. Pure.

A cause is reported only if an observed fact or an error message proves it.
"""

import re
import shlex
from collections.abc import Sequence

from etcd_cluster.advice.actions import (
    AGAIN,
    UP,
    ByHand,
    FreeSpace,
    MoveAway,
    OnHost,
    Wait,
    rebuild_action,
)
from etcd_cluster.advice.faults import KEEP_EXEC, remount_command
from etcd_cluster.advice.fixes import Action, Fix, FixOption, fix_option, mount_fix
from etcd_cluster.advice.health_issue import Cause
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.units import MIB, size_text
from etcd_cluster.etcd import paths
from etcd_cluster.state.inspection import Inspection
from etcd_cluster.state.inventory import INSTALL_AGAIN, describe_missing
from etcd_cluster.state.journal import evidence, is_stalled, last_attempt
from etcd_cluster.state.observed import Observation, ObservedHost

# Errors of the write-ahead log, the raft log and the database (etcd: storage/wal, raft; bbolt:
# errors). Other errors also name these files, for example if the disk is full or the owner wrong.
DAMAGE = re.compile(
    r"^(?=(?:error|fatal|panic|fatal error): ).*?("
    r"^fatal error: fault$"  # SIGBUS: etcd has mapped its database, and reads beyond its end
    r"|walpb: crc mismatch|\[wal\] max entry size"
    r"|wal: (?:conflicting|slice bounds|snapshot|file (?:not found|sequence))"
    r"|failed to (?:read|repair) WAL|Was the raft log corrupted|failed to recover v3 backend"
    r"|invalid database|checksum error|file size too small|assertion failed: Page|freepages: failed"
    r"|invalid freelist page"
    r"|proto:\s(?:cannot parse|wrong wireType|illegal|\w+: (?:illegal|wiretype))"
    r").*"
)
FATAL = re.compile(
    "^(?:fatal|panic|fatal error|warn: failed to verify flags): .*"
    "|^etcd.service: Failed at step .*",
    re.MULTILINE,
)
ERROR = re.compile("^(?:error|fatal|panic): .*", re.MULTILINE)
EXIT = re.compile("^etcd.service: (?:Main|Control) process exited, .*", re.MULTILINE)
EMPTY_LOG = "member/wal is empty"  # from guard.sh, which runs as the user etcd
FAILED_DEPENDENCY = "Dependency failed for etcd"
DATA = f"{paths.ROOT}/data"
KERNEL_LOG = with_commands("To see the errors of the disk, run on the host", "journalctl --dmesg")
CHECK_LOOPBACK = "If it shows none, check the loopback interface and the firewall of the host."
UNITS = "/etc/systemd/"
WAL_SIZE = 64 * MIB  # etcd allocates each file of its write-ahead log in full
RESTART_FROZEN = "systemctl kill --signal=KILL etcd && systemctl restart --no-block etcd"


def known_cause(host: ObservedHost, observation: Observation) -> Cause | None:
    """Return why etcd does not answer clients, or None if it answers or the cause is unknown."""
    if host.status:
        return None
    if host.defragmenting:
        wait = Wait(until="the defragmentation ends")
        return Cause(message="etcd is defragmenting its database", fix=(fix_option(wait),))
    return (
        mount_cause(host)
        or read_only_cause(host)
        or _noexec_cause(host)
        or damage_cause(host, observation)
        or _mask_cause(host)
        or _owner_cause(host, observation.inspections.get(host.name))
        or failure_cause(host)
        or _lost_files_cause(host)
        or _changed_files_cause(host, observation.inspections.get(host.name))
    )


def is_fix_of_cause(fix: Fix, host: ObservedHost, observation: Observation) -> bool:
    """Return whether the fix of this member's known cause already starts with the same action."""
    cause = known_cause(host, observation)
    return cause is not None and any(one.actions[0] == fix[0].actions[0] for one in cause.fix)


def frozen_cause(host: ObservedHost) -> Cause | None:
    """Return the cause and its fix if the etcd process is suspended by SIGSTOP, otherwise None."""
    if not host.frozen:
        return None
    restart = OnHost(members=(host.name,), command=RESTART_FROZEN)
    return Cause(message="etcd is frozen by SIGSTOP", fix=(fix_option(restart),))


def unstarted_voters_cause(observation: Observation) -> Cause | None:
    """Return the cause if the cluster has no quorum, and lists voters that never started."""
    if not observation.unstarted_voters:
        return None
    urls = " and ".join(observation.unstarted_voters)
    return Cause(message=f"etcd has no quorum: a voter was added at {urls}, but never started")


def mount_cause(host: ObservedHost) -> Cause | None:
    """Return the problem and its fix if etcd's data file system is not mounted, otherwise None."""
    if not host.unmounted:
        return None
    return Cause(
        message=f"etcd cannot start, because {host.unmounted} is not mounted",
        fix=mount_fix(host.name, host.unmounted, UP),
    )


def read_only_cause(host: ObservedHost) -> Cause | None:
    """Return the cause if etcd is down, and a file system that it needs is read-only.

    The journal is not used, because it often has only the exit code, or cannot be written.
    """
    is_down = host.unit.has_crashed or not host.unit.is_started
    if host.status or not host.read_only or not is_down:
        return None
    return writable_cause(host, "etcd cannot start")


def writable_cause(host: ObservedHost, effect: str = "its files cannot change") -> Cause:
    """Return the cause, with its fix, for a host that has a read-only file system."""
    place = host.read_only
    text = f"repair the file system of {place}, and mount it for writing"
    problem = f"{effect}, because the file system of {place} is read-only"
    mount = by_hand_on(host.name, "mount_for_writing", text)
    return _cause_with_fix(problem, mount, note=KERNEL_LOG)


def _noexec_cause(host: ObservedHost) -> Cause | None:
    if not host.noexec:
        return None
    problem = f"etcd and etcdctl cannot start, because {host.noexec} is mounted with noexec"
    remount = OnHost(members=(host.name,), command=remount_command(host.noexec))
    return Cause(message=problem, fix=(fix_option(remount, UP, note=KEEP_EXEC),))


def damage_cause(host: ObservedHost, observation: Observation) -> Cause | None:
    """Return the cause if etcd cannot start because its data is damaged."""
    # While etcd starts for the first time, the journal may still end with errors of previous data.
    # The journal and the unit's state also remain after the data was archived.
    if host.status or not host.unit.has_crashed or not host.data:
        return None
    error = _last_damage_error(host)
    if not error:
        return None
    problem = f"etcd cannot start, because the data of {host.name} is damaged ({error})"
    # Only a restore, or finishing one, helps here. That is not a fix for a single member.
    if not observation.has_quorum or host.has_begun_restore:
        return Cause(message=problem)
    return Cause(message=problem, fix=(_rebuild_option(host.name),))


def _rebuild_option(name: str, when: str = "") -> FixOption:
    note = f"Then {name} gets the data from the other members."
    return fix_option(rebuild_action(name), UP, when=when, note=note)


def _mask_cause(host: ObservedHost) -> Cause | None:
    if host.unit.load != "masked":
        return None
    unmask = OnHost(members=(host.name,), command="systemctl unmask etcd.service")
    fix = (fix_option(unmask, UP, when="nobody needs it masked"),)
    return Cause(message="etcd.service is masked", fix=fix)


def failure_cause(host: ObservedHost) -> Cause | None:
    """Diagnose a crash from permissions, memory, disk, network or a file lock. Otherwise None."""
    if host.status or not host.unit.has_failed:
        return None
    if cause := _owner_cause(host):
        return cause
    # etcd's last line often shows only the symptom, and an earlier line the cause.
    for error in [last_error(host), *reversed(ERROR.findall(_last_attempt(host)))]:
        for read in (_access_cause, _memory_cause, _disk_cause, _network_cause, _lock_cause):
            if cause := read(host, error):
                return copy_with(cause, evidence=(error,) if error else ())
    return None


def _owner_cause(host: ObservedHost, inspection: Inspection | None = None) -> Cause | None:
    """Return the cause if file ownership or permissions keep etcd from starting or answering."""
    if not host.data or not host.is_failing:  # no run starts a member without data
        return None
    # A process with an earlier ID of the user etcd still has access.
    if host.has_wrong_owner and not host.runs_as_other:
        place = host.wrong_owner_of or "its files"
        fault = "is missing" if host.lacks_user else f"does not own {place}"
        note = "This gives the files to that user with chown, and keeps the data."
        return _cause_with_fix(f"{_symptom(host)}, because the user etcd {fault}", note=note)
    unreadable = inspection.unreadable if inspection and not host.runs_as_other else ()
    if not unreadable and not host.unmounted and EMPTY_LOG in _last_attempt(host):
        unreadable = (f"{DATA}/member",)
    return _unreadable_cause(host, unreadable) if unreadable else None


def _symptom(host: ObservedHost) -> str:
    return "etcd does not answer clients" if host.unit.is_running else "etcd cannot start"


def _access_cause(host: ObservedHost, error: str) -> Cause | None:
    denied = re.search(rf"({paths.ROOT}/[^\s:)]+)\)?: [Pp]ermission denied", error)
    return _unreadable_cause(host, [denied[1]]) if denied else None


def _unreadable_cause(host: ObservedHost, files: Sequence[str]) -> Cause:
    message = f"{_symptom(host)}, because the user etcd cannot open {describe_missing(files)}"
    return Cause(message=message, fix=(open_files_option(host.name, files),))


def open_files_option(name: str, files: Sequence[str]) -> FixOption:
    """Return the fix that restores the etcd user's access to these files."""
    commands = []
    for file in files:
        quoted = shlex.quote(file)
        if file.startswith(DATA):
            commands.append(f"chown -R etcd: {DATA}/member && chmod -R u+rwX {DATA}/member")
        elif file.startswith(str(paths.SSL)):
            commands.append(f"chown etcd: {quoted} && chmod u+r {quoted}")
        elif file.endswith(".yml"):
            commands.append(f"chmod a+r {quoted}")
        else:
            commands.append(f"chmod a+rx {quoted}")
    repair = OnHost(members=(name,), command=" && ".join(dict.fromkeys(commands)))
    return fix_option(repair, UP)


def _lock_cause(host: ObservedHost, error: str) -> Cause | None:
    if "file already locked" in error:
        text = with_commands(
            f"on the host, stop the process that locks a file in {DATA}. To find it, run", "lslocks"
        )
        problem = "etcd cannot start, because another program has locked its data"
        return _cause_with_fix(problem, by_hand_on(host.name, "free_data", text))
    return None


def _changed_files_cause(host: ObservedHost, inspection: Inspection | None) -> Cause | None:
    """Return the cause for a failing etcd whose files were modified by hand, or else None."""
    if not inspection or not inspection.changed or not host.is_failing:
        return None
    files = ", ".join(inspection.changed)
    message = f"{_symptom(host)}, and these files were changed on its host: {files}"
    fix = changed_files_fix(host.name, inspection)
    return Cause(message=message, fix=fix, evidence=evidence(host))


def changed_files_fix(name: str, inspection: Inspection) -> Fix:
    """Return the fix for modified files: move them away, then run `pulumi up`.

    `pulumi up` reinstalls missing files, but keeps modified ones, which may be intentional.
    """
    actions: list[Action] = []
    if existing := tuple(path for path in inspection.changed if path not in inspection.deleted):
        actions.append(MoveAway(members=(name,), paths=existing, all_exist=True))
    if any(path.startswith(UNITS) for path in inspection.changed):
        actions.append(OnHost(members=(name,), command="systemctl daemon-reload"))
    return (fix_option(*actions, UP, when="you do not need these changes"),)


def _memory_cause(host: ObservedHost, error: str) -> Cause | None:
    if host.unit.result == "oom-kill" or "out of memory" in error:
        add_memory = by_hand_on(host.name, "add_memory", "add memory, or stop other programs")
        return _cause_with_fix("etcd exits because the host has too little memory", add_memory)
    return None


def _disk_cause(host: ObservedHost, error: str) -> Cause | None:
    if "no space left on device" in error and host.lacks_inodes and host.disk_free > 2 * WAL_SIZE:
        problem = f"etcd exits because the file system of {DATA} has no free inodes"
        return _cause_with_fix(problem, free_inodes_action(host.name))
    if "no space left on device" in error:
        free = size_text(host.disk_free)
        problem = f"etcd exits because the disk of {DATA} is full ({free} free)"
        return _cause_with_fix(problem, FreeSpace(member=host.name, path=DATA))
    if f"{DATA}/member/wal/.touch: read-only" in error:  # etcd has already written to its parent
        problem = f"{DATA}/member/wal is a link or a mount, and etcd may write only below {DATA}"
        text = f"on {host.name}, replace it with the directory that it leads to"
        return _cause_with_fix(problem, by_hand_on(host.name, "move_log_back", text))
    if "read-only file system" in error:
        mount = by_hand_on(host.name, "mount_for_writing", "mount it for writing")
        return _cause_with_fix(f"etcd exits because {DATA} is read-only", mount, note=KERNEL_LOG)
    if "input/output error" in error:
        repair = by_hand_on(host.name, "repair_disk", "repair or replace the disk")
        return _cause_with_fix("etcd exits because a disk reports errors", repair, note=KERNEL_LOG)
    return None


def free_inodes_action(name: str) -> ByHand:
    """Return the manual task that frees inodes on the file system with this member's data."""
    text = with_commands(
        f"on {name}, delete files that you do not need from that file system, but none in "
        f"{DATA}/member. To find the directories with the most files, run as root",
        f'du --inodes -xS "$(findmnt -no TARGET --target {DATA} | tail -n 1)" | sort -n | tail',
    )
    return by_hand_on(name, "free_inodes", text)


def _network_cause(host: ObservedHost, error: str) -> Cause | None:
    if port := re.search(r"listen tcp \S*:(\d+): bind: address already in use", error):
        problem = f"etcd cannot start, because another program uses the port {port[1]}"
        text = with_commands("on the host, stop that program. To find it, run as root", "ss -ltnp")
        return _cause_with_fix(problem, by_hand_on(host.name, "free_port", text))
    if address := re.search(r"listen tcp (\S+):\d+: bind: cannot assign requested address", error):
        problem = f"etcd cannot start, because the host does not have the address {address[1]}"
        return _cause_with_fix(problem, by_hand_on(host.name, "add_address", "add the address"))
    return None


def _lost_files_cause(host: ObservedHost) -> Cause | None:
    if host.missing and host.data:
        return Cause(message=f"its host lacks {describe_missing(host.missing)}", fix=INSTALL_AGAIN)
    if host.current is None and host.identity and host.data and not host.restore:
        problem = f"its host lacks etcd.service, or a part of its file set in {paths.ROOT}"
        return Cause(message=problem)
    return None


def unknown_cause(host: ObservedHost, observation: Observation) -> Cause:
    """Describe an etcd that does not answer and has no known cause."""
    if host.unit.is_queued and (units := host.unit.busy_units):
        text = with_commands(
            f"on {host.name}, let that unit finish, or stop it. To see what it does, run as root",
            shlex.join(["systemctl", "status", "--", *units]),
        )
        problem = (
            f"etcd waits for other units to start, and systemd is busy with {', '.join(units)}"
        )
        return _cause_with_fix(problem, by_hand_on(host.name, "finish_unit", text))
    error = host.complaint or last_error(host)
    if not error and host.unit.has_failed and not host.journal:
        error = "the journal is empty for this start"
    if host.unit.is_queued:
        error = "its start waits for the units that 'systemctl list-jobs' shows"
    detail = f"; {error}" if error else ""
    return Cause(
        message=f"etcd does not answer clients ({host.unit}{detail})",
        fix=_unknown_cause_fix(host, observation),
        topic=f"silent{detail}",
        evidence=tuple(line for line in evidence(host) if line != error),
    )


def _unknown_cause_fix(host: ObservedHost, observation: Observation) -> Fix:
    if host.has_begun_restore:
        return ()
    if not host.data:
        return (fix_option(UP),) if observation.has_quorum and host.identity else ()
    if _is_unlisted(host, observation):
        return (fix_option(UP),)
    is_blocked = not host.unit.is_started and FAILED_DEPENDENCY in _last_attempt(host)
    is_blocked = is_blocked or (observation.has_quorum and is_stalled(host))
    if is_blocked or (host.is_failing and host.current == host.last_good):
        return journal_fix(host, observation)
    if host.identity and not host.unit.is_started:
        return (start_option(host.name),)
    return ()


def start_option(name: str) -> FixOption:
    """Return the fix option that starts etcd on this member's host."""
    return fix_option(OnHost(members=(name,), command="systemctl start --no-block etcd"))


def journal_fix(host: ObservedHost, observation: Observation) -> Fix:
    """Return the fix for an unexplained fault: read the journal, or enable it if it is empty."""
    if not host.journal:  # a running etcd may have had nothing to log
        return (_empty_journal_option(host.name),) if host.unit.has_failed else ()
    note = CHECK_LOOPBACK if host.unit.is_running else ""
    read = fix_option(
        by_hand_on(host.name, "read_journal", read_journal_text("the host")), UP, note=note
    )
    # Damaged data can crash etcd in more ways than DAMAGE lists.
    if observation.has_quorum and last_error(host).startswith(("panic:", "fatal error:")):
        return (read, _rebuild_option(host.name, when="the journal shows no fault of the host"))
    if observation.has_quorum and host.runs_without_answer:
        restart = OnHost(members=(host.name,), command=RESTART_FROZEN)
        return (read, fix_option(restart, when="the cause is gone, and etcd still does not answer"))
    return (read,)


def read_journal_text(hosts: str) -> str:
    """Return the instruction to look for the cause in the journal of etcd on these hosts."""
    return with_commands(f"on {hosts}, fix the cause that the journal shows", "journalctl -u etcd")


def _empty_journal_option(name: str) -> FixOption:
    return fix_option(*keep_journal_actions(name), Wait(until="etcd has exited again"), AGAIN)


def keep_journal_actions(name: str) -> tuple[Action, ...]:
    """Return the actions after which journald keeps the messages of this member."""
    text = "make journald keep messages ('Storage=auto' in journald.conf and its drop-ins)"
    restart = OnHost(members=(name,), command="systemctl restart systemd-journald")
    return by_hand_on(name, "enable_journal", text), restart


def _is_unlisted(host: ObservedHost, observation: Observation) -> bool:
    """Return whether the member is missing from its cluster's member list.

    This detects a removal that the journal does not report.
    """
    own = host.identity
    if not observation.has_quorum or own is None or own.cluster_id not in observation.cluster_ids:
        return False
    return all(entry.id != own.member_id for entry in observation.member_list)


def last_error(host: ObservedHost) -> str:
    """Return the journal line with a failed etcd's fatal error or exit status, otherwise ""."""
    if not host.unit.has_failed:
        return ""
    attempt = _last_attempt(host)
    lines: list[str] = FATAL.findall(attempt) or EXIT.findall(attempt)
    return lines[-1] if lines else ""


def was_removed(host: ObservedHost, observation: Observation) -> bool:
    """Return whether the member was removed from its cluster."""
    is_told = "permanently removed from the cluster" in _last_attempt(host)
    return is_told or (not host.status and _is_unlisted(host, observation))


def has_lost_first_data(host: ObservedHost) -> bool:
    """Return whether a new cluster's member cannot start, because it ran once and lost its data."""
    return not host.data and "has already been bootstrapped" in last_error(host)


def _last_damage_error(host: ObservedHost) -> str:
    for line in reversed(_last_attempt(host).splitlines()):
        if damage := DAMAGE.match(line):
            return damage[1]
    return ""


def _last_attempt(host: ObservedHost) -> str:
    """Return the journal of the last start, or "" while etcd runs: those errors prove no cause."""
    return "" if host.unit.is_running else last_attempt(host)


def by_hand_on(name: str, task: str, text: str) -> ByHand:
    """Return the action in which a person does what `text` says, on this member's host."""
    return ByHand(task=task, text=text, members=(name,))


def _cause_with_fix(problem: str, *actions: Action, note: str = "") -> Cause:
    """Return a cause whose fix is `actions`, followed by `pulumi up`."""
    return Cause(message=problem, fix=(fix_option(*actions, UP, note=note),))
