"""The problem and the fix for each fault that scripts on hosts report. Pure.

A script calls `fault CODE KIND NAME=VALUE...` of shell/for_commands.sh, which prints one line.
"""

import re
import shlex
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from string import Formatter
from typing import NamedTuple
from urllib.parse import unquote

from etcd_cluster.advice.actions import AGAIN, UP, ByHand, FreeSpace, OnHost, RevertKeys
from etcd_cluster.advice.fixes import AFTER_THAT_RUN, Fix, fix_option, mount_fix


class FaultKind(NamedTuple):
    """The template of a problem, and its fix. `{name:MiB}` formats a number of bytes in MiB."""

    problem: str
    # A function gets the name of the member, and the values that the script has reported.
    fix: Fix | Callable[[str, Mapping[str, str]], Fix] = ()


def _correct(text: str) -> Fix:
    return (fix_option(ByHand(task="correct", text=text), AGAIN),)


def _free_space(member: str, values: Mapping[str, str]) -> Fix:
    note = "Archived data is in /opt/etcd/data/left-* and before-*."
    return (fix_option(FreeSpace(member=member, path=values["path"]), AGAIN, note=note),)


def _mount(member: str, values: Mapping[str, str]) -> Fix:
    return mount_fix(member, values["path"], AGAIN)


def _stop_etcd(member: str, _: Mapping[str, str]) -> Fix:
    stop = OnHost(members=(member,), command="systemctl stop etcd")
    return (fix_option(stop, AGAIN, when="etcd hangs"),)


_SPACE = "{needed:MiB} in {path}, but only {free:MiB} are free"
_NO_COPY = "etcd did not start with a copy of the data of {member}"
_RUN_AGAIN = (fix_option(AGAIN),)
_RUN_UP = (fix_option(UP),)
OTHER_SOURCE = (fix_option(ByHand(task="choose_source", text="use another member or backup")),)

KEEP_EXEC = "Also remove noexec from that file system's line in /etc/fstab."

FAULT_KINDS = {
    # Locks
    "host_locked": FaultKind("another run is changing this host", (AFTER_THAT_RUN,)),
    "lock_lost": FaultKind("this run has lost its lock to {run}", _RUN_AGAIN),
    "directory_locked": FaultKind("another run is writing to {path}", (AFTER_THAT_RUN,)),
    "maintenance_begun": FaultKind("a backup or a drill has started on this host"),
    # Files
    "not_uploaded": FaultKind("{path} does not exist", _RUN_UP),
    "not_installed": FaultKind("{path} does not exist", _RUN_UP),
    "file_set_deleted": FaultKind(
        "the previous file set does not exist any more", (fix_option(RevertKeys(), UP),)
    ),
    "foreign_file": FaultKind(
        "{path} exists, but this program did not create it", _correct("move it away")
    ),
    "directory_replaced": FaultKind(
        "another program has replaced {path}", _correct("find out which one")
    ),
    "foreign_link": FaultKind(
        "{path} is a symbolic link in a directory that users other than root can write to, "
        "so root does not follow it",
        _correct(
            "let only root own and write that directory, remove the link, "
            "or put the real file or directory in its place"
        ),
    ),
    "link_loop": FaultKind("the symbolic links in {path} form a loop", _correct("correct them")),
    "not_mounted": FaultKind("{path} cannot be mounted", _mount),
    "mount_failed": FaultKind("{path} cannot be mounted ({output})", _mount),
    "database_in_use": FaultKind("the etcd that uses {path} has not exited"),
    # The firewall
    "no_nft": FaultKind("nft is not installed", _correct("install the package nftables")),
    "firewall_rejected": FaultKind(
        "nft rejects {path}", _correct("remove the cause that nft reports")
    ),
    "host_firewall_failed": FaultKind(
        "{program} cannot change the rules for etcd ({output})",
        _correct("check its configuration on this host"),
    ),
    "half_a_hosts_block": FaultKind(
        "{path} has only one of the lines '{begin}' and '{end}'",
        _correct("add the other one, so that they enclose only the entries of the members"),
    ),
    "read_only_file": FaultKind(
        "{path} is read-only or immutable",
        _correct("mount it writable, or remove its attribute with chattr -i"),
    ),
    # The hosts of clients
    "chown_failed": FaultKind("the files cannot be given to the user {user}"),
    "manifest_changed": FaultKind("another program has just changed {path}"),
    "api_server_runs": FaultKind("the API server does not stop", _correct("stop it")),
    # The member
    "etcd_error": FaultKind("{output}"),
    "unexpected_data": FaultKind(
        "{path} has data or an identity, but had none a moment ago",
        _correct("check this host before a new member starts on it"),
    ),
    "still_member": FaultKind("the member on this host has not left its cluster"),
    "other_peer_url": FaultKind("the member on this host does not have the peer URL {url}"),
    "forced_cluster": FaultKind(
        "{path} sets force-new-cluster, so a start of etcd would remove all other members",
        _correct("remove that option"),
    ),
    "etcd_stopped": FaultKind("etcd does not run on this host any more"),
    "wrong_read": FaultKind("a read does not return what was just written"),
    "no_reboot": FaultKind(
        "the host does not reboot, so etcd was started again. systemctl reports: {output}"
    ),
    "v2_check_failed": FaultKind("the check for v2 data failed: {output}"),
    "v2_check_killed": FaultKind(
        "the check for v2 data was killed, because it needed more than {limit:MiB} of memory, "
        "three quarters of what is available",
    ),
    # A defragmentation. The timer, etcd/defrag/run, reports the same problems.
    "no_space_for_defrag": FaultKind(f"a defragmentation needs {_SPACE}", _free_space),
    "defrag_too_slow": FaultKind(
        "the defragmentation did not finish within {seconds} s, and etcd may still be running it",
        _correct("check the load of the disk"),
    ),
    "defrag_failed": FaultKind(
        "etcd reports: {output}", _correct("check the journal of the member")
    ),
    "defrag_not_synced": FaultKind(
        "the new database may not be on the disk yet: {output}", _correct("check the disk")
    ),
    # A snapshot of a member
    "no_space_for_snapshot": FaultKind(f"a snapshot needs {_SPACE}", _free_space),
    "no_space_next_to_snapshots": FaultKind(
        f"a snapshot needs {_SPACE}, and that directory contains old snapshots",
        _correct("delete those that you do not need, or free up other space"),
    ),
    "new_snapshot_damaged": FaultKind(
        "the checksum of the new snapshot is wrong",
        _correct("check the disk and the memory of this host"),
    ),
    "sandbox_failed": FaultKind(
        "etcd does not start with this snapshot: {output}",
        OTHER_SOURCE,
    ),
    # A snapshot of a copy of its data
    "etcd_may_serve": FaultKind(
        "etcd on {member} runs and may still serve clients, so it is not stopped", _stop_etcd
    ),
    "no_data": FaultKind("{path} has no data of a member", OTHER_SOURCE),
    "no_namespaces": FaultKind(
        "this host cannot create network namespaces, "
        "so a copy of {member} could reach the other members",
        OTHER_SOURCE,
    ),
    "no_space_for_copy": FaultKind(f"a copy of the data of {{member}} needs {_SPACE}", _free_space),
    "copy_failed": FaultKind(f"{_NO_COPY}: {{output}}", OTHER_SOURCE),
    "copy_too_slow": FaultKind(f"{_NO_COPY}: it did not finish within {{seconds}} s", OTHER_SOURCE),
    "copy_out_of_memory": FaultKind(f"{_NO_COPY}: this host has too little memory", OTHER_SOURCE),
    "unreadable_copy": FaultKind("the database of {member} cannot be read: {output}", OTHER_SOURCE),
    # The preparation of a restore
    "no_space_for_upload": FaultKind(f"a restore needs {_SPACE}", _free_space),
    "upload_damaged": FaultKind(
        "{path} did not arrive on this host as it was sent: its checksum is wrong", _RUN_AGAIN
    ),
    "other_restore": FaultKind("another restore has started on this host", _RUN_AGAIN),
    "other_snapshot": FaultKind("{path} is not the snapshot of this restore", _RUN_AGAIN),
    "no_space_for_restore": FaultKind(f"the restored data needs {_SPACE}", _free_space),
    "snapshot_damaged": FaultKind(
        "the snapshot is damaged: its own checksum is wrong", OTHER_SOURCE
    ),
    "etcdutl_failed": FaultKind(
        "etcdutl cannot restore the snapshot: {output}", _correct("correct this")
    ),
    "no_restored_ids": FaultKind("etcdutl did not print the IDs of the restored member: {output}"),
    # A restore that begins or has begun
    "restore_not_prepared": FaultKind("the restore is not prepared on this host any more"),
    "restore_not_begun": FaultKind("no restore has started on this host"),
    "started_during_restore": FaultKind("etcd was started during the restore"),
    "restored_data_deleted": FaultKind("{path} does not exist any more"),
    "previous_data_exist": FaultKind("{path} exists already", _correct("move it away")),
    # A restore that is aborted
    "abort_begun": FaultKind("the restore is being aborted"),
    "abort_impossible": FaultKind("the restore cannot be aborted on this host any more"),
    "abort_not_begun": FaultKind("the restore is not being aborted on this host"),
    "started_during_abort": FaultKind("etcd was started while the restore was being aborted"),
    "previous_data_not_back": FaultKind("the previous data is not back on this host"),
}

# In a value, blanks, line breaks and % are escaped as in a URL. An unknown kind does not match.
_KINDS = "|".join(FAULT_KINDS)
_FAULT = re.compile(rf"etcd-cluster: fault ({_KINDS})((?: \w+=[^ \n]*)*)$", re.MULTILINE)
_FAILED = re.compile(r"etcd-cluster: failed (.*)\n")


class _ValueFormatter(Formatter):
    def format_field(self, value: str, format_spec: str) -> str:
        return f"{int(value) >> 20} MiB" if format_spec == "MiB" else value


@dataclass(frozen=True)
class Fault:
    """A script's failure: a key of FAULT_KINDS, and the values for its message."""

    kind: str
    values: Mapping[str, str] = field(default_factory=dict)

    def fix(self, member: str) -> Fix:
        """Return the fix for this fault on the member's host, or () if it has none."""
        fix = FAULT_KINDS[self.kind].fix
        return fix(member, self.values) if callable(fix) else fix

    def __str__(self) -> str:
        """Return the problem, without its fix."""
        return _ValueFormatter().format(FAULT_KINDS[self.kind].problem, **self.values)


def remount_command(mount_point: str) -> str:
    """Return the command that lets binaries on this file system run until the next boot."""
    return f"mount -o remount,bind,exec {shlex.quote(mount_point)}"


def reported_fault(stderr: str) -> Fault | None:
    """Return the known failure that a host script reported on stderr, or None."""
    line = _FAULT.search(stderr)
    return _parse_fault(line) if line else None


def failed_command(stderr: str) -> str:
    """Return the command whose failure has ended a host script, or "" if it reported a fault."""
    commands = [] if _FAULT.search(stderr) else _FAILED.findall(stderr)
    return "".join(commands[-1:])


def with_sentences(stderr: str) -> str:
    """Return a script's stderr with each fault line replaced by its problem, and no commands."""
    return _FAULT.sub(lambda line: str(_parse_fault(line)), _FAILED.sub("", stderr))


def _parse_fault(line: re.Match[str]) -> Fault:
    pairs = [pair.split("=", 1) for pair in line[2].split(" ")[1:]]
    return Fault(line[1], {name: unquote(value) for name, value in pairs})
