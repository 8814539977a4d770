"""Checks for the tools that a member's host needs besides bash, coreutils and systemd. Pure."""

import shlex
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.preflight.downloads import download_programs
from etcd_cluster.preflight.facts import Facts
from etcd_cluster.preflight.finding import ON_HOST, Finding, error, warning
from etcd_cluster.state.desired import DesiredMember, DesiredPreflight


class Package(NamedTuple):
    """A package's names in apt and dnf, and those of its commands that the scripts call."""

    apt: str
    dnf: str
    programs: str


# tests/shell/test_programs.py compares this list with the scripts.
PACKAGES = (
    Package("bzip2", "bzip2", "bzip2"),
    Package("curl", "curl", "curl"),
    Package("diffutils", "diffutils", "cmp"),
    Package("dpkg", "dpkg", "dpkg-deb"),
    Package("e2fsprogs", "e2fsprogs", "mkfs.ext4"),
    Package("findutils", "findutils", "find xargs"),
    Package("gawk", "gawk", "awk"),
    Package("grep", "grep", "grep"),
    Package("gzip", "gzip", "gzip"),
    Package("iproute2", "iproute", "ip ss"),
    Package("libc-bin", "glibc-common", "getent"),
    Package("mount", "util-linux", "mount umount"),
    Package("nftables", "nftables", "nft"),
    Package("openssh-client", "openssh-clients", "ssh"),
    Package("openssl", "openssl", "openssl"),
    Package("passwd", "shadow-utils", "groupadd groupdel useradd userdel"),
    Package("sed", "sed", "sed"),
    Package("bsdutils", "util-linux", "renice"),
    Package("util-linux", "util-linux", "blkid fallocate findmnt flock ionice mountpoint"),
    Package("util-linux", "util-linux", "nsenter unshare wipefs"),
)
PROGRAMS = {program: package for package in PACKAGES for program in package.programs.split()}
FOR_DOWNLOADS = {"bzip2", "curl", "dpkg-deb"}
FOR_VOLUMES = {"blkid", "mkfs.ext4", "wipefs"}
FOR_SFTP = {"ssh"}
WITHOUT_OPENSSL = (
    "Without openssl, the certificates of the ports are not checked after a renewal, "
    "and the drill of a backup with authentication fails"
)


def check_programs(
    target: DesiredMember, facts: Facts, preflight: DesiredPreflight
) -> Iterator[Finding]:
    """Check that the required tools are installed and that nft works."""
    lacks = list(facts.lacks)
    has_member = bool(facts.marks) or facts.is_running
    # `install` adds nftables to a new VM. It does not notice if the package is removed later.
    if "nft" in lacks and target.data_volume and not has_member:
        lacks.remove("nft")
        found = "nft is not installed: 'pulumi up' installs the package nftables with apt or dnf"
        yield Finding(check="programs", level="ok", found=found)
    yield from check_missing(target, lacks, facts.package_manager, preflight)
    if facts.no_firewall:
        yield error(
            "programs",
            f"nft cannot read the firewall: {facts.no_firewall}",
            "if this host is a container, start it with the capability CAP_NET_ADMIN. "
            "Otherwise load the kernel module nf_tables",
        )


def check_missing(
    target: DesiredMember, lacks: Sequence[str], manager: str, preflight: DesiredPreflight
) -> Iterator[Finding]:
    """Yield one finding that lists the tools in `lacks` that this member needs, if any."""
    unused = (FOR_DOWNLOADS | FOR_SFTP) - {*preflight.programs, *download_programs(preflight.url)}
    if not target.data_volume:
        unused |= FOR_VOLUMES
    missing = sorted(set(lacks) - unused)
    if not missing:
        return
    found = f"{', '.join(missing)} {'is' if len(missing) == 1 else 'are'} not installed"
    fix = _how_to_install(missing, manager)
    if target.data_volume and missing != ["nft"]:
        fix += "For new VMs, use an image with these packages.\n"
    if avoidable := sorted(FOR_DOWNLOADS.intersection(missing)):
        fix += (
            "With `delivery: push` in `release` and `backup.restic`, "
            f"hosts need no {', '.join(avoidable)}."
        )
    if missing == ["openssl"]:
        yield warning("programs", found, fix + WITHOUT_OPENSSL)
    else:
        yield error("programs", found, fix)


def _how_to_install(programs: Sequence[str], manager: str) -> str:
    packages = [PROGRAMS[program] for program in programs]
    names = sorted({package.dnf if manager == "dnf" else package.apt for package in packages})
    if not manager:
        return f"install {', '.join(names)}.\n"
    return with_commands(ON_HOST, shlex.join([manager, "install", *names]))
