"""The messages for the faults that scripts on hosts report. Pure.

A script calls `fault CODE KIND NAME=VALUE...` of shell/for_commands.sh, which prints one line.
"""

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from string import Formatter
from typing import NamedTuple
from urllib.parse import unquote

from etcd_cluster.advice.actions import AGAIN, ByHand, FreeSpace, OnHost
from etcd_cluster.advice.fixes import AFTER_THAT_RUN, Fix, fix_option, mount_fix
from etcd_cluster.common.invocation import quoted_pulumi, typed_command


class Sentence(NamedTuple):
    """The message template for a fault. `{name:MiB}` formats a number of bytes in MiB."""

    problem: str
    advice: str = ""


_AGAIN = "{again}"  # ", then run ... again", unless the caller says that itself
_SPACE = "{needed:MiB} in {path}, but only {free:MiB} are free"
_NO_COPY = "etcd did not start with a copy of the data of {member}"
_OTHER_SOURCE = "Use another member or a backup"
_ATTACH = (
    f"Attach its disk and mount it{_AGAIN}. If the disk is lost, mount an empty file system there"
)

KEEP_EXEC = "Also remove noexec from that file system's line in /etc/fstab."

SENTENCES = {
    # Locks
    "host_locked": Sentence(
        "another run is changing this host", f"Wait until that run ends{_AGAIN}"
    ),
    "lock_lost": Sentence("this run has lost its lock to {run}", "Run {typed} again"),
    "directory_locked": Sentence(
        "another run is writing to {path}", "Wait until it ends, then try again"
    ),
    "maintenance_begun": Sentence("a backup or a drill has started on this host"),
    # Files
    "not_uploaded": Sentence("{path} does not exist", "Run {up}, which uploads it"),
    "not_installed": Sentence("{path} does not exist", "Run {up}, which installs it"),
    "file_set_deleted": Sentence(
        "the previous file set does not exist any more",
        "Restore the previous configuration, then run {up}",
    ),
    "foreign_file": Sentence(
        "{path} exists, but this program did not create it", f"Move it away{_AGAIN}"
    ),
    "directory_replaced": Sentence(
        "another program has replaced {path}", f"Find out which one{_AGAIN}"
    ),
    "foreign_link": Sentence(
        "{path} is a symbolic link in a directory that users other than root can write to, "
        "so root does not follow it",
        "Let only root own and write that directory, remove the link, "
        f"or put the real file or directory in its place{_AGAIN}",
    ),
    "link_loop": Sentence("the symbolic links in {path} form a loop", f"Correct them{_AGAIN}"),
    "not_mounted": Sentence("{path} cannot be mounted", _ATTACH),
    "mount_failed": Sentence("{path} cannot be mounted ({output})", _ATTACH),
    "database_in_use": Sentence("the etcd that uses {path} has not exited"),
    # The firewall
    "no_nft": Sentence(f"nft is not installed: install the package nftables{_AGAIN}"),
    "firewall_rejected": Sentence(
        "nft rejects {path}", f"Check that the kernel of this host supports nftables{_AGAIN}"
    ),
    "host_firewall_failed": Sentence(
        "{program} cannot change the rules for etcd ({output})",
        f"Check its configuration on this host{_AGAIN}",
    ),
    "half_a_hosts_block": Sentence(
        "{path} has only one of the lines '{begin}' and '{end}'",
        f"Add the other one, so that they enclose only the entries of the members{_AGAIN}",
    ),
    "read_only_file": Sentence(
        "{path} is read-only or immutable",
        f"Mount it writable, or remove its attribute with chattr -i{_AGAIN}",
    ),
    # The hosts of clients
    "no_owner": Sentence("this host has no user {user}"),
    "manifest_changed": Sentence("another program has just changed {path}"),
    "api_server_runs": Sentence("the API server does not stop", f"Stop it{_AGAIN}"),
    # The member
    "etcd_error": Sentence("{output}"),
    "unexpected_data": Sentence(
        "{path} has data or an identity, but had none a moment ago",
        "Check this host before a new member starts on it",
    ),
    "other_peer_url": Sentence("the member on this host does not have the peer URL {url}"),
    "forced_cluster": Sentence(
        "{path} sets force-new-cluster, so a start of etcd would remove all other members",
        f"Remove that option{_AGAIN}",
    ),
    "etcd_stopped": Sentence("etcd does not run on this host any more"),
    "wrong_read": Sentence("a read does not return what was just written"),
    "no_reboot": Sentence(
        "the host does not reboot, so etcd was started again. systemctl reports: {output}"
    ),
    "v2_check_failed": Sentence("the check for v2 data failed: {output}"),
    "v2_check_killed": Sentence(
        "the check for v2 data was killed, because it needed more than {limit:MiB} of memory, "
        "three quarters of what is available",
    ),
    # A defragmentation. The timer, etcd/defrag/run, has the same words.
    "no_space_for_defrag": Sentence(f"a defragmentation needs {_SPACE}", f"Free up space{_AGAIN}"),
    "defrag_too_slow": Sentence(
        "the defragmentation did not finish within {seconds} s, and etcd may still be running it",
        f"Check the load of the disk{_AGAIN}",
    ),
    "defrag_failed": Sentence("etcd reports: {output}", f"Check the journal of the member{_AGAIN}"),
    "defrag_not_synced": Sentence(
        "the new database may not be on the disk yet: {output}", f"Check the disk{_AGAIN}"
    ),
    # A snapshot of a member
    "no_space_for_snapshot": Sentence(f"a snapshot needs {_SPACE}", f"Free up space{_AGAIN}"),
    "no_space_next_to_snapshots": Sentence(
        f"a snapshot needs {_SPACE}, and that directory contains old snapshots",
        f"Delete those that you do not need, or free up other space{_AGAIN}",
    ),
    "new_snapshot_damaged": Sentence(
        "the checksum of the new snapshot is wrong",
        f"Check the disk and the memory of this host{_AGAIN}",
    ),
    "sandbox_failed": Sentence(
        "etcd does not start with this snapshot: {output}",
        "Choose a source whose minor version of etcd is not later than that of the cluster",
    ),
    # A snapshot of a copy of its data
    "etcd_may_serve": Sentence(
        "etcd on {member} runs and may still serve clients, so it is not stopped",
        "If it hangs, run this as root on the host, and try again:\n  systemctl stop etcd",
    ),
    "no_data": Sentence("{path} has no data of a member", _OTHER_SOURCE),
    "no_namespaces": Sentence(
        "this host cannot create network namespaces, "
        "so a copy of {member} could reach the other members",
        _OTHER_SOURCE,
    ),
    "no_space_for_copy": Sentence(
        f"a copy of the data of {{member}} needs {_SPACE}", f"Free up space{_AGAIN}"
    ),
    "copy_failed": Sentence(f"{_NO_COPY}: {{output}}", _OTHER_SOURCE),
    "copy_too_slow": Sentence(f"{_NO_COPY}: it did not finish within {{seconds}} s", _OTHER_SOURCE),
    "copy_out_of_memory": Sentence(f"{_NO_COPY}: this host has too little memory", _OTHER_SOURCE),
    "data_damaged": Sentence("the data of {member} is damaged", _OTHER_SOURCE),
    # The preparation of a restore
    "no_space_for_upload": Sentence(f"a restore needs {_SPACE}", f"Free up space{_AGAIN}"),
    "upload_damaged": Sentence(
        "{path} did not arrive on this host as it was sent: its checksum is wrong",
        "Run {typed} again",
    ),
    "other_restore": Sentence(
        "another restore has started on this host",
        "Run the command of that restore again: it continues",
    ),
    "other_snapshot": Sentence("{path} is not the snapshot of this restore", "Run {typed} again"),
    "no_space_for_restore": Sentence(
        f"the restored data needs {_SPACE}",
        f"Free up space, for example delete archived data ({{path}}/left-*){_AGAIN}",
    ),
    "snapshot_damaged": Sentence(
        "the snapshot is damaged: its own checksum is wrong", "Choose another backup"
    ),
    "etcdutl_failed": Sentence(
        "etcdutl cannot restore the snapshot: {output}", f"Correct this{_AGAIN}"
    ),
    "no_restored_ids": Sentence("etcdutl did not print the IDs of the restored member: {output}"),
    # A restore that begins or has begun
    "restore_not_prepared": Sentence("the restore is not prepared on this host any more"),
    "restore_not_begun": Sentence("no restore has started on this host"),
    "started_during_restore": Sentence("etcd was started during the restore"),
    "restored_data_deleted": Sentence("{path} does not exist any more"),
    "previous_data_exist": Sentence("{path} exists already", f"Move it away{_AGAIN}"),
    # A restore that is aborted
    "abort_begun": Sentence("the restore is being aborted"),
    "abort_impossible": Sentence("the restore cannot be aborted on this host any more"),
    "abort_not_begun": Sentence("the restore is not being aborted on this host"),
    "started_during_abort": Sentence("etcd was started while the restore was being aborted"),
    "previous_data_not_back": Sentence("the previous data is not back on this host"),
}

# In a value, blanks, line breaks and % are escaped as in a URL. An unknown kind does not match.
_KINDS = "|".join(SENTENCES)
_FAULT = re.compile(rf"etcd-cluster: fault ({_KINDS})((?: \w+=[^ \n]*)*)$", re.MULTILINE)


class _ValueFormatter(Formatter):
    def format_field(self, value: str, format_spec: str) -> str:
        return f"{int(value) >> 20} MiB" if format_spec == "MiB" else value


@dataclass(frozen=True)
class Fault:
    """A script's failure: a key of SENTENCES, and the values for its message."""

    kind: str
    values: Mapping[str, str] = field(default_factory=dict)
    before: str = field(default="", compare=False)  # the other error output of the script
    after: str = field(default="", compare=False)

    @property
    def advice(self) -> str:
        """What the user can do about this fault; empty if there is no advice."""
        return self._with_values(SENTENCES[self.kind].advice)

    def fix(self, member: str) -> Fix:
        """Return the steps that fix this fault on the member's host, or () if none are defined."""
        fix: Fix = ()
        match self.kind:
            case kind if kind.startswith("no_space_"):
                note = "Archived data is in /opt/etcd/data/left-* and before-*."
                fix = (
                    fix_option(
                        FreeSpace(member=member, path=self.values["path"]), AGAIN, note=note
                    ),
                )
            case "mount_failed" | "not_mounted":
                fix = mount_fix(member, self.values["path"], AGAIN)
            case "etcd_may_serve":
                stop = OnHost(members=(member,), command="systemctl stop etcd")
                fix = (fix_option(stop, AGAIN, when="etcd hangs"),)
            case "directory_locked" | "host_locked":
                fix = (AFTER_THAT_RUN,)
            case "etcdutl_failed":
                fix = (fix_option(ByHand(task="correct", words="correct this"), AGAIN),)
            case "lock_lost" | "other_restore" | "other_snapshot" | "upload_damaged":
                fix = (fix_option(AGAIN),)
        return fix

    @property
    def problem(self) -> str:
        """The message that describes this script failure, without the advice."""
        return self._with_values(SENTENCES[self.kind].problem)

    def __str__(self) -> str:
        """Return the problem, then the advice."""
        return self.text()

    def text(self, *, again: bool = True) -> str:
        """Return the problem, then the advice. Without `again`, omit "then run ... again"."""
        return self._with_values(". ".join(filter(None, SENTENCES[self.kind])), again=again)

    def in_output(self, message: str, length: int) -> str:
        """Return the last `length` characters of stderr, with the fault replaced by `message`."""
        return f"{self.before}{message}{self.after}".strip()[-length:]

    def _with_values(self, text: str, *, again: bool = True) -> str:
        typed = typed_command()
        own = {"typed": typed, "again": f", then run {typed} again" if again else ""}
        return _ValueFormatter().format(text, **{**self.values, **own, "up": quoted_pulumi("up")})


def remount_command(mount_point: str) -> str:
    """Return the command that lets binaries on this file system run until the next boot."""
    return f"mount -o remount,bind,exec {shlex.quote(mount_point)}"


def reported_fault(stderr: str) -> Fault | None:
    """Return the known failure that a host script reported on stderr, or None."""
    line = _FAULT.search(stderr)
    if line is None:
        return None
    before, after = stderr[: line.start()], with_sentences(stderr[line.end() :])
    return replace(_parse_fault(line), before=before, after=after)


def with_sentences(stderr: str) -> str:
    """Return a script's stderr with each fault line replaced by its message."""
    return _FAULT.sub(lambda line: str(_parse_fault(line)), stderr)


def _parse_fault(line: re.Match[str]) -> Fault:
    pairs = [pair.split("=", 1) for pair in line[2].split(" ")[1:]]
    return Fault(line[1], {name: unquote(value) for name, value in pairs})
