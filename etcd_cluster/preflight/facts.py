"""The facts that the preflight gathers from hosts."""

import re

from pydantic import Field

from etcd_cluster.common.config_model import Strict
from etcd_cluster.common.lines import values_by_word
from etcd_cluster.preflight.firewall_facts import HostFirewall, parse_firewalls
from etcd_cluster.state.packets import PacketLoss

FAILED_SANDBOX = re.compile(r"^(member|copy) (\S+) (\d+) ?(.*)", re.MULTILINE)


class PortHolder(Strict):
    """A process that listens on one of the ports that etcd needs."""

    port: int
    process: str  # as ss prints it
    pid: str


class DiskRoom(Strict):
    """The free disk space on a host for uploading or unpacking the etcd release."""

    use: str  # "upload" or "release"
    place: str  # the directory
    free: int  # bytes
    mount: str


class UnreachableHost(Strict):
    """A host whose facts could not be gathered, and the reason."""

    why: str
    refuses: bool  # the host answers, but the scripts cannot run as root
    has_other_host_key: bool = False
    is_slow: bool = False  # the SSH login worked, but the script exceeded its time limit
    script_failed: bool = False  # the SSH login itself succeeded
    lacks: tuple[str, ...] = ()  # all missing programs, if the script needs one of them
    package_manager: str = ""


class Facts(Strict):
    """The facts gathered from one host."""

    os: str
    systemd: int
    architecture: str
    hostname: str
    shell: str = ""  # the login shell of the user for SSH
    memory: int  # bytes
    addresses: tuple[str, ...]
    lacks: tuple[str, ...]  # programs that are not installed
    package_manager: str = ""  # apt, dnf or none
    no_firewall: str  # why nft fails, if it is installed
    table: str  # the firewall table `inet etcd`, if it is loaded
    firewalls: tuple[HostFirewall, ...] = ()
    ours: tuple[str, ...]  # process IDs of the member's etcd
    foreign: tuple[str, ...]  # "PID PROGRAM" of every other etcd
    holders: tuple[PortHolder, ...]
    leftovers: tuple[str, ...]  # packages of etcd, their units and their data
    unit: str  # the path of etcd.service, if another program installed it
    masked: bool  # etcd.service is masked
    data: str  # the files in the data directory
    marks: tuple[str, ...]  # identity.json and initial.yml, if they exist
    member: str = ""  # the name in its etcd.yml
    mounted: bool
    free: int  # bytes, for the data directory
    filesystem: str
    mount: str
    writes: tuple[float, ...]  # seconds
    rooms: tuple[DiskRoom, ...]
    unsynchronised: bool  # no service synchronises the clock
    has_read_only_hosts: bool = False  # /etc/hosts is read-only or immutable
    noexec: str = ""  # the mount point of the releases, if it has that option
    read_only: tuple[str, ...] = ()  # directories of the installation that root cannot write to
    can_link_etcdctl: bool = True
    archives: tuple[str, ...] = ()  # directories with the data of previous members
    timers: tuple[str, ...] = ()  # enabled third-party timers with etcd in their names

    @property
    def is_running(self) -> bool:
        """Whether the member's etcd runs."""
        return bool(self.ours)

    @property
    def etcd_ports(self) -> list[int]:
        """The ports on which the member's etcd listens."""
        return sorted({holder.port for holder in self.holders if holder.pid in self.ours})


class Reach(Strict):
    """One attempt to connect from a host to a port of another host."""

    source: str
    target: str
    port: int
    failure: str  # empty if the connection was opened
    leaves_from: str = ""  # the source address, according to the source's routing table
    loss: PacketLoss | None = None  # of large packets
    round_trip: float | None = None  # milliseconds; measured only for the peer port


class FailedSandbox(Strict):
    """A failed trial run of a systemd sandbox."""

    kind: str  # "member" or "copy"
    unit: str
    status: int  # the exit status; 0 if no process has exited, so the trial shows nothing
    output: str


class GatheredFacts(Strict):
    """The facts gathered from all hosts in one pass."""

    began: float  # by the operator's clock
    ended: float
    gathered_by: str  # the member whose command gathered the facts, if the command has a member
    hosts: dict[str, Facts]
    unreachable: dict[str, UnreachableHost]
    # How many seconds a host is ahead of the operator's clock: minimum and maximum.
    clocks: dict[str, tuple[float, float]]
    reaches: tuple[Reach, ...]
    failed_downloads: dict[str, str]  # why a host cannot download the release
    # What the login prints before SFTP starts, which breaks uploads.
    # Empty if the SSH server offers no SFTP.
    failed_uploads: dict[str, str]
    failed_scripts: dict[str, str] = Field(default_factory=dict)  # after the facts were read
    failed_sandboxes: dict[str, tuple[FailedSandbox, ...]] = Field(default_factory=dict)
    # Why a request got no answer, by host and request.
    unanswered: dict[str, dict[str, str]] = Field(default_factory=dict)

    @property
    def has_no_cluster(self) -> bool:
        """Whether all hosts answered, and none has a member or its files."""
        if self.unreachable:
            return False
        return not any(
            facts.is_running or facts.marks or facts.foreign for facts in self.hosts.values()
        )


def parse_incomplete(printed: str) -> UnreachableHost | None:
    """Return an UnreachableHost if the preflight script reports missing tools, otherwise None."""
    lines = values_by_word(printed)
    if not lines["incomplete"]:
        return None
    return UnreachableHost(
        why="programs are missing",
        refuses=True,
        lacks=tuple(lines["lacks"]),
        package_manager="".join(lines["package_manager"]),
    )


def parse_facts(printed: str) -> Facts:
    """Parse a host's preflight facts. Raise ValueError or LookupError if they are invalid."""
    lines = values_by_word(printed)
    free, filesystem, mount = lines["disk"][0].split(" ", 2)
    leftovers = [f"the package {name}" for name in lines["package"]]
    leftovers += [f"a package's unit {path}" for path in lines["package_unit"]]
    leftovers += [f"data in {path}" for path in lines["other_data"]]
    return Facts(
        os=lines["os"][0],
        systemd=int(lines["systemd"][0]),
        architecture=lines["architecture"][0],
        hostname=lines["hostname"][0],
        shell="".join(lines["shell"][:1]),
        memory=int(lines["memory"][0]) * 1024,
        addresses=tuple(lines["address"]),
        lacks=tuple(lines["lacks"]),
        package_manager="".join(lines["package_manager"]),
        no_firewall="".join(lines["no_firewall"][:1]),
        table="\n".join(lines["table"]),
        firewalls=parse_firewalls(lines),
        ours=tuple(lines["ours"]),
        foreign=tuple(lines["foreign"]),
        holders=tuple(map(_parse_holder, lines["holder"])),
        leftovers=tuple(leftovers),
        unit="".join(lines["unit"][:1]),
        masked=bool(lines["masked"]),
        data="".join(lines["data"][:1]),
        marks=tuple(lines["mark"]),
        member="".join(lines["member"][:1]),
        mounted=bool(lines["mounted"]),
        free=int(free),
        filesystem=filesystem,
        mount=mount,
        writes=tuple(map(float, lines["write"])),
        rooms=tuple(map(_parse_room, lines["room"])),
        unsynchronised=lines["synchronised"] == ["no"],
        has_read_only_hosts=bool(lines["read_only_hosts"]),
        noexec="".join(lines["noexec"]),
        read_only=tuple(sorted({place.rstrip("/") or "/" for place in lines["read_only"]})),
        can_link_etcdctl=not lines["no_link"],
        archives=tuple(lines["archive"]),
        timers=tuple(lines["timer"]),
    )


def parse_failed_sandboxes(printed: str) -> tuple[FailedSandbox, ...]:
    """Parse which systemd sandboxes failed to start on a host, and return them sorted."""
    return tuple(
        FailedSandbox(kind=kind, unit=unit, status=int(status), output=output)
        for kind, unit, status, output in sorted(FAILED_SANDBOX.findall(printed))
    )


def _parse_room(line: str) -> DiskRoom:
    use, place, free, mount = line.split(" ", 3)
    return DiskRoom(use=use, place=place, free=int(free), mount=mount)


def _parse_holder(line: str) -> PortHolder:
    """Parse a line of the form `PORT ADDRESS users:(("name",pid=1,fd=2))`."""
    port, _, users = line.partition(" ")
    name = users.partition('(("')[2].partition('"')[0] or "an unknown process"
    pid = users.partition("pid=")[2].partition(",")[0]
    return PortHolder(port=int(port), process=f"{name} ({pid or '?'})", pid=pid)
