"""Checks of the system, programs, disk, memory, data and leftovers of a host. Pure."""

import math
from collections.abc import Iterator

from etcd_cluster.operations.preflight.facts import Facts
from etcd_cluster.operations.preflight.finding import Finding, error, warning
from etcd_cluster.operations.state.desired import Desired, DesiredMember

MIB = 1024**2
OLDEST_SYSTEMD = (
    239  # older ones accept no ExecStart= without a path, which etcd-firewall.service has
)
TESTED_SYSTEMD = (
    247  # older ones ignore settings of etcd.service, the last of them ProtectProc= and ProcSubset=
)
BUILT = ("x86_64", "aarch64")  # etcd is published and tested for these
SLOW = 0.010  # seconds: etcd's recommended maximum for the 99th percentile
SEGMENT = 64 * MIB  # a file of the write-ahead log
REMOTE = ("nfs", "nfs4", "cifs", "smb3", "ceph", "glusterfs", "9p", "fuse.sshfs", "fuse.glusterfs")
FLEETING = ("tmpfs", "ramfs")
PROGRAMS = {  # the package of each program, and why it is needed
    "nft": ("nftables", "the firewall for etcd's ports needs it"),
    "ip": ("iproute2", "the preflight reads the addresses of the host with it"),
    "ss": ("iproute2", "the preflight finds the programs that use a port with it"),
    "openssl": (
        "openssl",
        "without it, the certificates of the ports are not checked after a renewal",
    ),
    "curl": ("curl", "the host downloads the release with it. Or set `release.delivery: push`"),
}
ROOMS = {  # the free space that a release needs during its installation
    "upload": (64 * MIB, "the release is uploaded to this directory"),
    "release": (256 * MIB, "the release is unpacked in this directory"),
}


def login_shell_error(shell: str, user: str) -> Finding | None:
    """The error if it is a C shell: it ends a quoted argument at a newline, and runs the next lines as commands."""
    if not shell.endswith("csh"):
        return None
    return error(
        "system",
        f"the login shell of {user} is {shell}, which cannot read the commands of this program",
        f"set another `user` for this member, or run 'usermod --shell /bin/bash {user}' on this host",
    )


def check_system(target: DesiredMember, facts: Facts, *, pushed: bool) -> Iterator[Finding]:
    """The operating system must have a recent systemd, a usual login shell and some programs."""
    if facts.systemd < OLDEST_SYSTEMD:
        yield error(
            "system",
            f"{facts.os} with systemd {facts.systemd}",
            f"upgrade the operating system: the units need systemd {OLDEST_SYSTEMD} or later",
        )
    elif facts.systemd < TESTED_SYSTEMD:
        yield warning(
            "system",
            f"{facts.os} with systemd {facts.systemd}: this program was never tested on such a system",
            f"test a cluster on this system first. systemd before {TESTED_SYSTEMD} ignores some settings of "
            "etcd.service that protect the host from etcd",
        )
    if wrong := login_shell_error(facts.shell, target.host.user):
        yield wrong
    for program in facts.lacks:
        package, use = PROGRAMS[program]
        # A package that was installed in a VM by hand is lost when the VM is recreated.
        how = "use an image that has" if target.data_volume else "install"
        if not (pushed and program == "curl"):
            yield (warning if program == "openssl" else error)(
                "programs", f"{program} is not installed", f"{how} the package {package}: {use}"
            )
    if facts.no_firewall:
        yield error(
            "programs",
            f"nft cannot read the firewall: {facts.no_firewall}",
            "if this host is a container, start it with the capability CAP_NET_ADMIN. Otherwise load the kernel module "
            "nf_tables",
        )


def check_architecture(facts: Facts, others: dict[str, Facts]) -> Iterator[Finding]:
    """All hosts get the same release, so they need the same architecture."""
    if facts.architecture not in BUILT:
        yield error("architecture", facts.architecture, f"use a host with {' or '.join(BUILT)}")
    elif strangers := sorted(
        name for name, other in others.items() if other.architecture != facts.architecture
    ):
        yield error(
            "architecture",
            f"{facts.architecture}; these hosts have another architecture: {', '.join(strangers)}",
            "use hosts of one architecture: all hosts get the same release",
        )


def check_name_and_address(host: str, target: DesiredMember, facts: Facts) -> Iterator[Finding]:
    """The hostname and the address must match the configuration."""
    labels = zip(
        facts.hostname.lower().split("."), host.lower().split("."), strict=False
    )  # one may lack the domain
    if any(there != expected for there, expected in labels):
        yield warning(
            "name",
            f"the hostname is {facts.hostname}",
            f"check that this is the right machine; 'hostnamectl hostname {host}' changes its hostname",
        )
    if target.address not in facts.addresses and "ip" not in facts.lacks:
        yield error(
            "address",
            f"{target.address} is not an address of this host ({', '.join(facts.addresses)})",
            "set `address` to an address of this host: etcd listens on this address",
        )


def room(target: DesiredMember, facts: Facts, desired: Desired) -> Iterator[Finding]:
    """Disk and memory must be large enough for a database of the size settings.quota."""
    needed = 2 * desired.preflight.quota + desired.preflight.max_wals * SEGMENT
    later = (
        target.data_volume and not facts.mounted
    )  # the data volume is mounted after the preflight
    if not later and not facts.running and facts.free < needed:
        yield error(
            "disk",
            f"{facts.free // MIB} MiB free on {facts.mount}",
            f"free up space, or lower settings.quota: {needed // MIB} MiB are needed, for twice the quota and the "
            "write-ahead log",
        )
    for room in facts.rooms:
        least, use = ROOMS[room.use]
        if (
            room.free < least
            and not facts.running
            and (not desired.preflight.url or room.use != "upload")
        ):
            yield error(
                "disk",
                f"{room.free // MIB} MiB free for {room.place}, on {room.mount}",
                f"free up space: {least // MIB} MiB are needed, because {use}",
            )
    if facts.memory < desired.preflight.quota:
        yield warning(
            "memory",
            f"{facts.memory // MIB} MiB of memory",
            "add memory, or lower settings.quota: etcd keeps its database in memory, up to "
            f"{desired.preflight.quota // MIB} MiB",
        )


def check_data_directory(target: DesiredMember, facts: Facts) -> Iterator[Finding]:
    """The data directory must be empty or have the data of a member, and it must be on a local disk."""
    if facts.data and not facts.marks and not facts.running:
        yield error(
            "data",
            f"/opt/etcd/data has files that no member of this cluster created: {facts.data}",
            "move these files away; this program never changes them",
        )
    if target.data_volume and not facts.mounted:
        return
    if facts.filesystem in (*REMOTE, *FLEETING):
        lost = facts.filesystem in FLEETING
        yield error(
            "data",
            f"the data directory is on {facts.mount}, a {facts.filesystem} file system",
            "move the data directory to a local disk: "
            + (
                "this file system is empty after a reboot"
                if lost
                else "etcd needs a local file system"
            ),
        )


def check_latency(facts: Facts) -> Iterator[Finding]:
    """How long a synchronous write takes. The measured value is always a finding."""
    if not facts.writes:
        return
    worst = sorted(facts.writes)[math.ceil(0.99 * len(facts.writes)) - 1]
    measured = (
        f"p99 of {len(facts.writes)} synchronous writes on {facts.mount}: {worst * 1000:.2f} ms"
    )
    if worst > SLOW:
        fix = f"use a faster disk, or a separate disk: etcd needs less than {SLOW * 1000:.0f} ms"
        yield warning("fdatasync", measured, fix)
    else:
        yield Finding(check="fdatasync", level="ok", found=measured)


def check_leftovers(facts: Facts) -> Iterator[Finding]:
    """Another etcd must not run. Its packages and data are reported too."""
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
            "find out why it was masked. Then run 'systemctl unmask etcd.service' on this host",
        )
    if facts.unit:
        yield error(
            "leftovers",
            f"{facts.unit} is the unit of another etcd",
            "disable this unit, and move its file away: the member's unit has the same name",
        )
    for one in facts.leftovers:
        yield warning("leftovers", one, "remove it if it is not needed any more")
