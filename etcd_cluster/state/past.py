"""Findings about recent problems, even if the members are healthy now. Pure.

Each finding clears when its time window passes without a new event.
"""

from collections import Counter
from collections.abc import Iterator

from etcd_cluster.advice.actions import ByHand
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.advice.health_issue import Cause
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.units import HOUR, MINUTE, duration_text
from etcd_cluster.state.causes import KERNEL_LOG, by_hand_on, read_journal_text
from etcd_cluster.state.finding import ClusterFinding, Notice
from etcd_cluster.state.inspection import ProcessEnd
from etcd_cluster.state.observed import Observation, ObservedHost

DISK_MINUTES = 5
# The sum of all slow fsyncs in that time. A busy host has a single one of a second or two.
SLOW_SECONDS = 5
# The same thresholds as in the EtcdLeaderChanges alert.
ELECTION_MINUTES = 15
MANY_ELECTIONS = 4
MANY_DESCRIPTORS = 0.8  # of the limit


def past_findings(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield findings for recent crashes, slow disks, leaked connections and frequent elections."""
    hosts = [host for host in observation.hosts if host.name in observation.inspections]
    for host in hosts:
        causes: dict[Notice, Cause | None] = {
            "process_ends": _ends_cause(host, observation),
            "slow_disk": slow_disk_cause(host, observation),
            "descriptors": _descriptors_cause(host, observation),
        }
        for kind, cause in causes.items():
            if cause:
                message = f"{host.name}: {cause.message}"
                yield ClusterFinding(
                    kind=kind, members=(host.name,), message=message, fix=cause.fix
                )
    yield from _election_findings(hosts, observation)


def _ends_cause(host: ObservedHost, observation: Observation) -> Cause | None:
    ends = [
        end for end in observation.inspections[host.name].past.ends if end.time > host.clock - HOUR
    ]
    if not ends or not host.status:  # then its health issue has the cause
        return None
    [(reason, _)] = Counter(map(_end_text, reversed(ends))).most_common(1)
    last = next(end for end in reversed(ends) if _end_text(end) == reason)
    ago = duration_text(max(0, host.clock - ends[-1].time))
    often = f"{len(ends)} times in the last hour, last {ago} ago" if ends[1:] else f"{ago} ago"
    message = f"etcd exited {often}, and systemd restarted it: {reason}"
    return Cause(message=message, fix=(_end_option(host.name, last),))


def _end_text(end: ProcessEnd) -> str:
    if _lacks_memory(end):
        return "the host had too little memory"
    if end.error:
        return f"etcd reported {end.error}"
    if end.result == "success":
        return "another program told it to stop"
    if end.result == "exit-code":
        return f"it exited with code {end.status}"
    return f"it was killed by the signal {end.status}"


def _lacks_memory(end: ProcessEnd) -> bool:
    return end.result == "oom-kill" or "out of memory" in end.error


def _end_option(name: str, end: ProcessEnd) -> FixOption:
    if _lacks_memory(end):
        return fix_option(by_hand_on(name, "add_memory", "add memory, or stop other programs"))
    if end.status == "KILL":
        text = with_commands(
            "on the host, check whether the kernel reports too little memory", "journalctl --dmesg"
        )
        return fix_option(
            by_hand_on(name, "find_killer", text), note="If not, a program has killed etcd."
        )
    return fix_option(by_hand_on(name, "read_journal", read_journal_text("the host")))


def slow_disk_cause(host: ObservedHost, observation: Observation) -> Cause | None:
    """Return the cause if etcd's slow fsyncs in the last DISK_MINUTES add up to SLOW_SECONDS."""
    inspection = observation.inspections.get(host.name)
    since = host.clock - DISK_MINUTES * MINUTE
    slow = (
        [took for time, took in inspection.past.slow_writes if time > since] if inspection else []
    )
    if sum(slow) < SLOW_SECONDS:
        return None
    message = (
        f"its disk is slow: in the last {DISK_MINUTES} minutes, etcd has waited {sum(slow):.0f} s "
        f"for fsync, up to {max(slow):.1f} s at a time. It needs less than 10 ms"
    )
    repair = by_hand_on(
        host.name, "repair_disk", "take other load off the disk, or replace the disk"
    )
    return Cause(message=message, fix=(fix_option(repair, note=KERNEL_LOG),))


def _descriptors_cause(host: ObservedHost, observation: Observation) -> Cause | None:
    used, limit = observation.inspections[host.name].descriptors or (0, 1)
    if used < MANY_DESCRIPTORS * limit:
        return None
    message = f"etcd uses {used} of its {limit} file descriptors, and exits if none is left"
    text = with_commands(
        "restart the client that has too many connections. To list them, run as root on the host",
        "ss -tnp | grep etcd",
    )
    return Cause(message=message, fix=(fix_option(by_hand_on(host.name, "find_leak", text)),))


def _election_findings(
    hosts: list[ObservedHost], observation: Observation
) -> Iterator[ClusterFinding]:
    count = sum(
        time > host.clock - ELECTION_MINUTES * MINUTE
        for host in hosts
        for time in observation.inspections[host.name].past.elections
    )
    if count < MANY_ELECTIONS:
        return
    message = (
        f"the cluster has lost its leader {count} times in the last {ELECTION_MINUTES} minutes, "
        "and each election interrupts all writes"
    )
    check = ByHand(task="check_latency", text="check the disks and the network of the members")
    note = f"See {manual_page('alerts')}."
    yield ClusterFinding(kind="elections", message=message, fix=(fix_option(check, note=note),))
