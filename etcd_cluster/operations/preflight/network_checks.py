"""Checks of ports, connections between hosts, the download, and clocks. Pure."""

from collections.abc import Iterator

from etcd_cluster.etcd.members import Ports
from etcd_cluster.operations.preflight.facts import Facts, HostVisit
from etcd_cluster.operations.preflight.finding import Finding, error, warning
from etcd_cluster.operations.state import packets

SKEW = 1.0  # seconds


def ports(facts: Facts, asked: Ports) -> Iterator[Finding]:
    """Each port must be free, or used by the member's etcd."""
    uses = {asked.client: "client", asked.peer: "peer", asked.metrics: "metrics"}
    for holder in sorted(set(facts.holders), key=str):
        if holder.pid not in facts.ours:
            yield error(
                "ports",
                f"the {uses.get(holder.port, 'other')} port {holder.port} is used by {holder.process}",
                "stop this program, or configure other ports for the cluster",
            )


def reach(host: str, look: HostVisit) -> Iterator[Finding]:
    """Every other host must be able to connect to this one."""
    for attempt in look.reaches:
        if attempt.target == host and attempt.failure:
            yield error(
                "reach",
                f"{attempt.source} cannot connect to port {attempt.port}: {attempt.failure}",
                f"allow connections from {attempt.source} to this port, in the firewalls on {host}, on "
                f"{attempt.source}, and between them",
            )


def large_packets(host: str, look: HostVisit) -> Iterator[Finding]:
    """Packets of the full MTU must arrive. Otherwise connections open, but no TLS handshake ends."""
    if losses := [one.loss for one in look.reaches if one.target == host and one.loss]:
        yield error("reach", packets.describe_losses(losses), str(packets.lower_mtu_action(losses)))


def source(host: str, address: str, look: HostVisit) -> Iterator[Finding]:
    """Other hosts must see the configured address: their firewalls and etcd reject every other address."""
    other = {
        one.leaves_from
        for one in look.reaches
        if one.source == host and one.leaves_from not in ("", address)
    }
    if other and address in look.hosts[host].addresses:
        yield error(
            "reach",
            f"its packets to the other members leave from {', '.join(sorted(other))}, not from {address}",
            "set `address` to the address that the packets leave from, or set the source address of the route "
            f"('ip route replace ... src {address}')",
        )


def download(host: str, look: HostVisit, url: str) -> Iterator[Finding]:
    """The host must be able to download the release."""
    if failure := look.failed_downloads.get(host):
        yield error(
            "release",
            f"{url} cannot be downloaded: {failure}",
            "correct release.url, make the URL reachable from this host, or set `release.delivery: push` to upload "
            "the release",
        )


def upload(host: str, look: HostVisit) -> Iterator[Finding]:
    """pulumi-command must be able to upload the release."""
    if host in look.failed_uploads:
        yield sftp_error(look.failed_uploads[host])


def sftp_error(printed: str) -> Finding:
    """The error if SFTP does not start. `printed` is what the login prints instead."""
    return error(
        "release",
        f"the release cannot be uploaded: the login prints '{printed}' before SFTP starts"
        if printed
        else "the release cannot be uploaded: the SSH server offers no SFTP",
        "write 'Subsystem sftp internal-sftp' into /etc/ssh/sshd_config on this host, instead of any other line with "
        "'Subsystem sftp', and reload the SSH server"
        + ("; or print nothing in logins without a terminal (~/.bashrc)" if printed else ""),
    )


def drift(facts: Facts) -> Iterator[Finding]:
    """A service must synchronise the clock."""
    if facts.unsynchronised:
        yield warning(
            "clock",
            "its clock is not synchronised",
            "configure time servers (time.servers), or set up another time service on this host",
        )


def clock(host: str, look: HostVisit) -> Iterator[Finding]:
    """Clocks must not differ by more than a second. The time that an answer took never causes a finding."""
    if host not in look.clocks:
        return
    low, high = look.clocks[host]
    for other, (least, most) in sorted(look.clocks.items()):
        difference = max(low - most, least - high)
        if difference > SKEW:
            direction = "ahead of" if low > most else "behind"
            yield error(
                "clock",
                f"its clock is {difference:.1f} s or more {direction} the clock of {other}",
                "synchronise the clocks of both hosts: 'timedatectl' shows whether a clock is synchronised",
            )
