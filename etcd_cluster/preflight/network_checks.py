"""Checks ports, connections between hosts, the release download or upload, and clocks. Pure."""

import math
import shlex
from collections.abc import Iterator

from etcd_cluster.advice.actions import UP, SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.quantities import milliseconds
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.units import duration_text
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.config.preflight import Check
from etcd_cluster.etcd.members import Ports
from etcd_cluster.etcd.settings import LONGEST_ELECTION
from etcd_cluster.preflight.advice import download_advice, reach_advice
from etcd_cluster.preflight.facts import Facts, GatheredFacts
from etcd_cluster.preflight.finding import Finding, error, warning
from etcd_cluster.preflight.firewall_checks import is_explained
from etcd_cluster.state import packets
from etcd_cluster.state.desired import Desired

SKEW = 1.0  # seconds
OPERATOR_SKEW = 60.0  # seconds between this machine and a host
CHECK_CLOCK = with_commands("To see whether a host is synchronised, run there", "timedatectl")
HEARTBEAT_STEP = 50  # milliseconds; a suggested interval is a multiple of this
HEARTBEATS_PER_ELECTION = 10
REQUESTS: dict[str, tuple[Check, str]] = {  # the check that needs each request, and its subject
    "listen": ("reach", "connections from the other members"),
    "reach": ("reach", "connections to the other members"),
    "lost_packets": ("reach", "large packets to the other members"),
    "round_trip": ("round_trip", "round-trip times to the other members"),
    "download": ("release", "downloads of the release"),
    "try_sandboxes": ("sandbox", "the sandboxes"),
}


def check_ports(facts: Facts, ports: Ports) -> Iterator[Finding]:
    """Check that each port is free or used by the member's own etcd."""
    uses = {ports.client: "client", ports.peer: "peer", ports.metrics: "metrics"}
    for holder in sorted(set(facts.holders), key=str):
        if holder.pid not in facts.ours:
            use = uses.get(holder.port, "other")
            yield error(
                "ports",
                f"the {use} port {holder.port} is used by {holder.process}",
                "stop this program, or configure other ports for the cluster",
            )


def check_connections(host: str, desired: Desired, gathered: GatheredFacts) -> Iterator[Finding]:
    """Check that every other host can connect to this one."""
    for reach in gathered.reaches:
        if reach.target == host and reach.failure and not is_explained(reach, desired, gathered):
            places = [_with_firewalls(name, gathered) for name in (host, reach.source)]
            yield Finding(
                check="reach",
                level="error",
                found=f"{reach.source} cannot connect to port {reach.port}: {reach.failure}",
                fix=reach_advice(reach.failure, reach.source, places),
                is_blocked_connection=True,
            )


def _with_firewalls(host: str, gathered: GatheredFacts) -> str:
    programs = [firewall.program for firewall in gathered.hosts[host].firewalls]
    return f"{host} ({', '.join(programs)})" if programs else host


def check_unanswered(host: str, gathered: GatheredFacts) -> Iterator[Finding]:
    """Warn about each check that did not run because the host stopped answering."""
    for request, reason in gathered.unanswered.get(host, {}).items():
        if request in REQUESTS:
            check, subject = REQUESTS[request]
            fix = "check the load of this host, and the SSH connection to it"
            yield warning(check, f"{subject} were not checked: {reason}", fix)


def check_large_packets(host: str, gathered: GatheredFacts) -> Iterator[Finding]:
    """Yield an error if full-size packets from other members to this host are lost (MTU)."""
    losses = [reach.loss for reach in gathered.reaches if reach.target == host and reach.loss]
    if losses:
        yield error("reach", packets.describe_losses(losses), str(packets.lower_mtu_action(losses)))


def check_round_trip(host: str, gathered: GatheredFacts, heartbeat: int) -> Iterator[Finding]:
    """Warn if a round trip to another member takes longer than `heartbeat` milliseconds.

    All members share the timeouts, so every affected host reports the slowest pair. The values
    follow etcd's tuning guide: about one round trip per heartbeat, and ten per election timeout.
    """
    times: dict[tuple[str, ...], float] = {}
    for reach in gathered.reaches:
        if reach.round_trip is not None:  # load only adds time, so the shorter direction counts
            pair = tuple(sorted((reach.source, reach.target)))
            times[pair] = min(reach.round_trip, times.get(pair, math.inf))
    if not any(host in pair and time > heartbeat for pair, time in times.items()):
        return
    longest, pair = max((time, pair) for pair, time in times.items())
    interval = HEARTBEAT_STEP * math.ceil(1.1 * longest / HEARTBEAT_STEP)
    election = HEARTBEATS_PER_ELECTION * interval
    timeouts = {"heartbeat_interval": interval, "election_timeout": election}
    edits = [SetKey(key=("settings", name), value=f"{ms}ms") for name, ms in timeouts.items()]
    fix = str(fix_option(*edits, UP))
    if election > milliseconds(LONGEST_ELECTION):
        fix = "use a faster network: etcd does not accept timeouts that are long enough"
    yield warning(
        "round_trip",
        f"a round trip between {' and '.join(pair)} takes {math.ceil(longest)} ms, which is longer "
        f"than the heartbeat interval of {heartbeat} ms. This can cause needless leader elections",
        fix,
    )


def check_source_address(host: str, address: str, gathered: GatheredFacts) -> Iterator[Finding]:
    """Yield an error if the host's packets to other members have a source other than `address`."""
    source_addresses = {reach.leaves_from for reach in gathered.reaches if reach.source == host}
    wrong_addresses = sorted(source_addresses - {"", address})
    if wrong_addresses and address in gathered.hosts[host].addresses:
        yield error(
            "reach",
            f"its packets to the other members leave from {', '.join(wrong_addresses)}, "
            f"not from {address}",
            "set `address` to the address that the packets leave from, "
            "or set the source address of the route "
            f"('ip route replace ... src {shlex.quote(str(address))}')",
        )


def check_download(host: str, gathered: GatheredFacts, url: str) -> Iterator[Finding]:
    """Check that the host can download the release."""
    if failure := gathered.failed_downloads.get(host):
        yield error(
            "release",
            f"{hide_url_secrets(url)} cannot be downloaded: {failure}",
            download_advice(failure),
        )


def check_upload(host: str, gathered: GatheredFacts) -> Iterator[Finding]:
    """Check that pulumi-command can upload the release to the host."""
    if host in gathered.failed_uploads:
        yield sftp_error(gathered.failed_uploads[host])


def sftp_error(printed: str) -> Finding:
    """Return the error for a host on which SFTP does not start. `printed` is the login's output."""
    fix = (
        "write 'Subsystem sftp internal-sftp' into /etc/ssh/sshd_config on this host, "
        "instead of any other line with 'Subsystem sftp', and reload the SSH server"
    )
    if printed:
        reason = f"the login shell prints '{printed}' before SFTP starts"
        fix += "; or print nothing in logins without a terminal (~/.bashrc)"
    else:
        reason = "the SSH server offers no SFTP"
    return error("release", f"the release cannot be uploaded: {reason}", fix)


def check_time_service(facts: Facts) -> Iterator[Finding]:
    """Warn if no service synchronizes the host's clock."""
    if facts.unsynchronised:
        yield warning(
            "clock",
            "its clock is not synchronised",
            "configure time servers (time.servers), or set up another time service on this host",
        )


def check_clock(host: str, gathered: GatheredFacts) -> Iterator[Finding]:
    """Yield an error for each host whose clock differs from this host's by more than a second."""
    if host not in gathered.clocks:
        return
    own_minimum, own_maximum = gathered.clocks[host]
    for other, (other_minimum, other_maximum) in sorted(gathered.clocks.items()):
        ahead = own_minimum - other_maximum
        behind = other_minimum - own_maximum
        difference = max(ahead, behind)
        if difference > SKEW:
            direction = "ahead of" if ahead > 0 else "behind"
            yield error(
                "clock",
                f"its clock is {difference:.1f} s or more {direction} the clock of {other}",
                f"synchronise the clocks of both hosts. {CHECK_CLOCK}",
            )


def check_operator_clock(host: str, gathered: GatheredFacts, desired: Desired) -> Iterator[Finding]:
    """Report if the host's clock differs by over a minute from that of this machine.

    This machine issues the certificates, so they are not yet valid on a host whose clock is behind.
    That is an error only if the difference exceeds limits.bootstrap, the time for which a new
    cluster waits, and no `time.servers` are set to correct the clock. Other differences are
    warnings.
    """
    least_ahead, most_ahead = gathered.clocks.get(host, (0, 0))
    difference = max(least_ahead, -most_ahead)
    if difference <= OPERATOR_SKEW:
        return
    fix = f"synchronise the clock that is wrong. {CHECK_CLOCK}"
    found = f"its clock is {duration_text(difference)} {{}} the clock of this machine"
    if least_ahead > 0:
        yield warning("clock", found.format("ahead of"), fix)
        return
    is_hopeless = difference > desired.limits.bootstrap and not desired.preflight.timed
    problem = f"{found.format('behind')}, so new certificates are not yet valid there"
    yield (error if is_hopeless else warning)("clock", problem, fix)
