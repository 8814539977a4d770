"""Checks a host's system, disk, memory and data, and looks for leftovers of another etcd. Pure."""

import math
import shlex
from collections.abc import Iterator, Mapping

from etcd_cluster.advice.faults import KEEP_EXEC, remount_command
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.etcd import paths
from etcd_cluster.preflight.facts import Facts
from etcd_cluster.preflight.finding import ON_HOST, Finding, error, warning
from etcd_cluster.state.desired import Desired, DesiredMember

MIB = 1024**2
# Older versions reject ExecStart= without an absolute path, which etcd-firewall.service uses.
OLDEST_SYSTEMD = 239
# Older versions ignore some settings of etcd.service. ProtectProc= is the newest.
TESTED_SYSTEMD = 247
ARCHITECTURES = ("x86_64", "aarch64")  # etcd is published and tested for these
SLOW_WRITE = 0.010  # seconds: etcd's recommended maximum for the 99th percentile
WAL_FILE_SIZE = 64 * MIB
NETWORK_FILESYSTEMS = (
    "nfs",
    "nfs4",
    "cifs",
    "smb3",
    "ceph",
    "glusterfs",
    "9p",
    "fuse.sshfs",
    "fuse.glusterfs",
)
MEMORY_FILESYSTEMS = ("tmpfs", "ramfs")
RELEASE_SPACE = {  # the free space that a release needs during its installation, and why
    "upload": (64 * MIB, "the release is uploaded to this directory"),
    "release": (256 * MIB, "the release is unpacked in this directory"),
}


def login_shell_error(shell: str, user: str) -> Finding | None:
    """Return an error if the login shell is a C shell, otherwise None.

    A C shell ends a quoted argument at a newline, and runs the following lines as commands.
    """
    if not shell.endswith("csh"):
        return None
    return error(
        "system",
        f"the login shell of {user} is {shell}, which cannot read the commands of this program",
        "set another `user` for this member.\n"
        + with_commands(f"Or, {ON_HOST}", f"usermod --shell /bin/bash {shlex.quote(user)}"),
    )


def check_system(target: DesiredMember, facts: Facts) -> Iterator[Finding]:
    """Check that systemd is recent enough and that the login shell is supported."""
    system = f"{facts.os} with systemd {facts.systemd}"
    if facts.systemd < OLDEST_SYSTEMD:
        yield error(
            "system",
            system,
            f"upgrade the operating system: the units need systemd {OLDEST_SYSTEMD} or later",
        )
    elif facts.systemd < TESTED_SYSTEMD:
        yield warning(
            "system",
            f"{system}: this program was never tested on such a system",
            f"test a cluster on this system first. systemd before {TESTED_SYSTEMD} ignores "
            "some settings of etcd.service that protect the host from etcd",
        )
    if shell_error := login_shell_error(facts.shell, target.host.user):
        yield shell_error


def check_hosts_file(facts: Facts) -> Iterator[Finding]:
    """Check that /etc/hosts is writable."""
    if facts.has_read_only_hosts:
        yield error(
            "system",
            f"{paths.HOSTS} is read-only or immutable",
            "mount it writable, or remove its attribute with chattr -i: "
            "'pulumi up' writes the names of the members into this file",
        )


def check_etcdctl_link(facts: Facts) -> Iterator[Finding]:
    """Warn if the link that puts etcdctl on PATH cannot be created on a new member's host."""
    if not facts.can_link_etcdctl and not facts.is_running:
        yield warning(
            "system",
            f"{paths.WRAPPER.parent} is read-only or missing, so it gets no link to etcdctl",
            f"where a message or the manual says etcdctl, use {paths.ETCDCTL}",
        )


def check_architecture(facts: Facts, hosts: Mapping[str, Facts]) -> Iterator[Finding]:
    """Check that the architecture is supported and the same on all hosts, which share a release."""
    architecture = facts.architecture
    if architecture not in ARCHITECTURES:
        yield error("architecture", architecture, f"use a host with {' or '.join(ARCHITECTURES)}")
        return
    different = sorted(name for name, host in hosts.items() if host.architecture != architecture)
    if different:
        yield error(
            "architecture",
            f"{architecture}; these hosts have another architecture: {', '.join(different)}",
            "use hosts of one architecture: all hosts get the same release",
        )


def check_name(target: DesiredMember, facts: Facts) -> Iterator[Finding]:
    """Warn if the hostname is not the member name, unless the host already has that member."""
    if facts.member != target.name and not _is_same_name(facts.hostname, target.name):
        yield warning(
            "name",
            f"the hostname is {facts.hostname}",
            # Never advise a new hostname: it is also the name of a Kubernetes node.
            f"check that this is the host of {target.name}. If it is, keep the hostname, "
            "which etcd does not use, and add `name` to preflight.skip",
        )


def check_address(target: DesiredMember, facts: Facts) -> Iterator[Finding]:
    """Check that the host has the address of its member."""
    if target.address not in facts.addresses and "ip" not in facts.lacks:
        yield error(
            "address",
            f"{target.address} is not an address of this host ({', '.join(facts.addresses)})",
            "set `address` to an address of this host: etcd listens on this address. "
            "If only SSH uses the other one, as behind NAT, write that one into `ssh_address`",
        )


def _is_same_name(hostname: str, member: str) -> bool:
    """Return whether the names match, ignoring case and a domain that only one of them has."""
    labels = zip(hostname.lower().split("."), member.lower().split("."), strict=False)
    return all(actual == expected for actual, expected in labels)


def _is_data_disk_ready(target: DesiredMember, facts: Facts) -> bool:
    """Return whether the data disk can be checked. A new VM mounts it only after the preflight."""
    return facts.mounted or not target.data_volume


def check_free_space(target: DesiredMember, facts: Facts, desired: Desired) -> Iterator[Finding]:
    """Check that a new member has space for the release and for a database of settings.quota."""
    if facts.is_running:
        return
    for_data = 2 * desired.preflight.quota + desired.preflight.max_wals * WAL_FILE_SIZE
    # The database of a stopped member already occupies a part of that space.
    has_database = "identity.json" in facts.marks and "member" in facts.data.split()
    if not has_database and _is_data_disk_ready(target, facts) and facts.free < for_data:
        yield error(
            "disk",
            f"{facts.free // MIB} MiB free on {facts.mount}",
            f"free up space, or lower settings.quota: {for_data // MIB} MiB are needed, "
            "for twice the quota and the write-ahead log",
        )
    for room in facts.rooms:
        if room.use == "upload" and desired.preflight.url:
            continue
        needed, reason = RELEASE_SPACE[room.use]
        if room.free < needed:
            yield error(
                "disk",
                f"{room.free // MIB} MiB free for {room.place}, on {room.mount}",
                f"free up space: {needed // MIB} MiB are needed, because {reason}",
            )


def check_writable(facts: Facts) -> Iterator[Finding]:
    """Check that root can write to the directories of the installation, and run etcd from them."""
    if facts.noexec:
        remount = with_commands(ON_HOST, remount_command(facts.noexec))
        found = f"{facts.noexec} is mounted with noexec, so etcd cannot run from it"
        yield error("disk", found, remount + KEEP_EXEC)
    if facts.read_only:
        yield error(
            "disk",
            f"root cannot write to {', '.join(facts.read_only)}",
            "mount the file system writable, or remove the immutable attribute with 'chattr -i'",
        )


def check_memory(facts: Facts, quota: int) -> Iterator[Finding]:
    """Warn if a database as large as settings.quota would not fit into memory."""
    if facts.memory < quota:
        yield warning(
            "memory",
            f"{facts.memory // MIB} MiB of memory",
            "add memory, or lower settings.quota: "
            f"etcd keeps its database in memory, up to {quota // MIB} MiB",
        )


def check_data_directory(target: DesiredMember, facts: Facts) -> Iterator[Finding]:
    """Check that the data directory is on a local disk, and is empty or belongs to a member."""
    if facts.data and not facts.marks and not facts.is_running:
        yield error(
            "data",
            f"/opt/etcd/data has files that no member of this cluster created: {facts.data}",
            "move these files away; this program never changes them",
        )
    if not _is_data_disk_ready(target, facts):
        return
    if facts.filesystem in MEMORY_FILESYSTEMS:
        reason = "this file system is empty after a reboot"
    elif facts.filesystem in NETWORK_FILESYSTEMS:
        reason = "etcd needs a local file system"
    else:
        return
    yield error(
        "data",
        f"the data directory is on {facts.mount}, a {facts.filesystem} file system",
        f"move the data directory to a local disk: {reason}. Read {manual_page('disk')}",
    )


def check_copy(target: DesiredMember, facts: Facts, desired: Desired) -> Iterator[Finding]:
    """Check that the host's disk is not a clone of another member's disk."""
    original = facts.member
    if (
        original == target.name
        or original not in desired.names
        or "identity.json" not in facts.marks
    ):
        return
    if desired.target(original).address not in facts.addresses and not facts.is_running:
        # Outside the data directory, where `check_data_directory` would report them.
        quoted_aside = f'"$(mktemp -d {paths.ROOT}/cloned.XXXXXX)"'
        yield error(
            "data",
            f"this host has the data and the keys of {original}: it is a copy of that host's disk",
            with_commands(
                "use an empty host.\n"
                f"Or stop etcd and move the copied files aside. To do so, {ON_HOST}",
                "systemctl disable --now etcd",
                f"mv {paths.DATA}/member {paths.IDENTITY} {paths.INITIAL} {quoted_aside}",
            ),
        )


def check_latency(facts: Facts) -> Iterator[Finding]:
    """Report the 99th percentile of the synchronous write latency, as a warning if it is slow."""
    count = len(facts.writes)
    if not count:
        return
    p99 = sorted(facts.writes)[math.ceil(0.99 * count) - 1]
    measured = f"p99 of {count} synchronous writes on {facts.mount}: {p99 * 1000:.2f} ms"
    if p99 > SLOW_WRITE:
        yield warning(
            "fdatasync",
            measured,
            "use a faster disk, or a separate disk: "
            f"etcd needs less than {SLOW_WRITE * 1000:.0f} ms. Read {manual_page('disk')}",
        )
    else:
        yield Finding(check="fdatasync", level="ok", found=measured)


def check_leftovers(facts: Facts) -> Iterator[Finding]:
    """Check for another etcd, and for leftover units, timers, packages and data."""
    for process in facts.foreign:
        yield error(
            "leftovers",
            f"another etcd runs: process {process}",
            "stop this etcd, and make sure that nothing starts it again",
        )
    if facts.masked:
        yield error(
            "leftovers",
            "etcd.service is masked, so systemd never starts etcd",
            with_commands(
                f"find out why it was masked. Then, {ON_HOST}", "systemctl unmask etcd.service"
            ),
        )
    if facts.unit:
        yield error(
            "leftovers",
            f"{facts.unit} is the unit of another etcd",
            "disable this unit, and move its file away: the member's unit has the same name",
        )
    for leftover in facts.leftovers:
        yield warning("leftovers", leftover, "remove it if it is not needed any more")
    if facts.timers and not facts.marks:
        yield warning(
            "leftovers",
            f"timers that this program did not install: {', '.join(facts.timers)}",
            with_commands(
                f"if they belong to a previous cluster, {ON_HOST}",
                f"systemctl disable --now {shlex.join(facts.timers)}",
            ),
        )


def check_previous_data(facts: Facts) -> Iterator[Finding]:
    """Warn if the host keeps archived data of a destroyed cluster, which a new one will not use."""
    if facts.archives:
        yield warning(
            "data",
            "a new cluster starts empty, "
            f"but the data of a previous one is in {', '.join(facts.archives)}",
            'if you need it, follow "The wrong stack was destroyed" '
            f"in {manual_page('troubleshooting')} before clients connect",
        )
