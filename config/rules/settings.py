"""Validation rules for etcd settings: they must be consistent and fit the hosts."""

from collections.abc import Iterator

from etcd_cluster.common.quantities import SIZES, format_duration, format_size
from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.partial import Draft, has_valid, valid_entries
from etcd_cluster.etcd.options.names import key_in
from etcd_cluster.etcd.settings import LARGE_QUOTA, LONGEST_ELECTION
from etcd_cluster.etcd.versions import MINORS, is_known

HEARTBEATS = 5  # per election timeout; etcd does not start with fewer
SMALLEST_QUOTA = SIZES["MiB"]
SEGMENT = 64 * SIZES["MiB"]  # the size of one write-ahead log file
SNAPSHOTS = 128 * SIZES["MiB"]  # space for Raft snapshots, in addition to the log
HTTP2_SUITE = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"


def check_election_timeout(draft: Draft) -> Iterator[Violation]:
    """Check that the election timeout is within the limits that etcd accepts."""
    if not has_valid(draft.settings, "heartbeat_interval", "election_timeout"):
        return
    heartbeat = draft.settings.heartbeat_interval
    election = draft.settings.election_timeout
    if election < HEARTBEATS * heartbeat:
        yield Violation(
            key="settings.election_timeout",
            value=format_duration(election),
            problem=f"is less than {HEARTBEATS} heartbeat intervals "
            f"of {format_duration(heartbeat)}",
            fix=f"write {format_duration(10 * heartbeat)} (ten of them), "
            "or shorten settings.heartbeat_interval",
        )
    if election > LONGEST_ELECTION:
        longest = format_duration(LONGEST_ELECTION)
        yield Violation(
            key="settings.election_timeout",
            value=format_duration(election),
            problem=f"is more than {longest}, and etcd does not start with such a timeout",
            fix=f"write {longest} or less",
        )


def check_small_quota(draft: Draft) -> Iterator[Violation]:
    """Check that the quota is at least 1 MiB: a cluster with less would reject writes."""
    if has_valid(draft.settings, "quota") and draft.settings.quota < SMALLEST_QUOTA:
        yield Violation(
            key="settings.quota",
            value=format_size(draft.settings.quota),
            problem="leaves no room for data",
            fix=f"write {format_size(SMALLEST_QUOTA)} or more",
        )


def check_large_quota(draft: Draft) -> Iterator[Violation]:
    """Check that the quota is at most LARGE_QUOTA, unless `allow` contains `large_quota`.

    A large database takes a long time to send to a new member and to load at startup.
    """
    if not has_valid(draft.settings, "quota"):
        return
    if draft.settings.quota > LARGE_QUOTA and "large_quota" not in draft.allow:
        largest = format_size(LARGE_QUOTA)
        yield Violation(
            key="settings.quota",
            value=format_size(draft.settings.quota),
            problem=f"is more than {largest}, the maximum that etcd recommends",
            fix=f"write {largest} or less, or add large_quota to the list `allow`",
        )


def check_quota_on_disk(draft: Draft) -> Iterator[Violation]:
    """Check that the VMs' data disk holds twice the quota plus the write-ahead log.

    Defragmentation writes a second copy of the database.
    """
    if not has_valid(draft.settings, "quota", "max_wals"):
        return
    if not has_valid(draft.machine, "data_disk") or not draft.vm_members:
        return
    quota = draft.settings.quota
    disk = draft.machine.data_disk * SIZES["GiB"]
    log = (draft.settings.max_wals + 1) * SEGMENT  # etcd preallocates one more file
    needed = 2 * quota + log + SNAPSHOTS
    if disk < needed:
        needed_gibibytes = -(-needed // SIZES["GiB"])  # rounded up
        yield Violation(
            key="settings.quota",
            value=format_size(quota),
            problem=f"needs {format_size(needed)} of disk space "
            "(twice the quota, and the write-ahead log), "
            f"but machine.data_disk is {format_size(disk)}",
            fix=f"set machine.data_disk to {needed_gibibytes}GiB or more, or write a smaller quota",
        )


def check_quota_in_memory(draft: Draft) -> Iterator[Violation]:
    """Check that each VM's memory fits a database of quota size, unless `allow` waives this."""
    if not has_valid(draft.settings, "quota") or "small_memory" in draft.allow:
        return
    members = valid_entries(draft.vm_members, "memory")
    # `machine.memory` is needed only for a VM that does not set its own.
    machine_keys = () if all(member.memory for member in members.values()) else ("memory",)
    if not has_valid(draft.machine, *machine_keys):
        return
    for name, member in sorted(members.items()):
        memory = (member.memory or draft.machine.memory) * SIZES["MiB"]
        if memory < draft.settings.quota:
            key = key_path(("members", name, "memory")) if member.memory else "machine.memory"
            yield Violation(
                key=key,
                value=format_size(memory),
                problem=f"is less than settings.quota, {format_size(draft.settings.quota)}, "
                "but etcd keeps the whole database in memory",
                fix="write more memory or a smaller quota, or add small_memory to the list `allow`",
            )


def check_cipher_suites(draft: Draft) -> Iterator[Violation]:
    """Check that cipher suites are set only with TLS 1.2 and include the one HTTP/2 requires."""
    if not has_valid(draft.settings, "cipher_suites", "tls_min_version"):
        return
    suites = draft.settings.cipher_suites
    if not suites:
        return
    if draft.settings.tls_min_version == "TLS1.3":
        problem = "cannot be set if settings.tls_min_version is TLS1.3"
        fix = "remove one of the two keys"
    elif HTTP2_SUITE not in suites:
        problem = "does not have the cipher suite that HTTP/2 requires"
        fix = f"add {HTTP2_SUITE}"
    else:
        return
    value = format_value(", ".join(suites))
    yield Violation(key="settings.cipher_suites", value=value, problem=problem, fix=fix)


def check_reachable_metrics(draft: Draft) -> Iterator[Violation]:
    """Check that `metrics_listen: member` and `metrics_networks` are only set together."""
    if not has_valid(draft.settings, "metrics_listen"):
        return
    on_member = draft.settings.metrics_listen == "member"
    if on_member and not draft.has_metrics_networks:
        yield Violation(
            key="settings.metrics_listen",
            value="member",
            problem="serves metrics on the address of the member, "
            "but the firewall allows no network to reach them",
            fix="set metrics_networks, or set settings.metrics_listen to loopback",
        )
    if draft.has_metrics_networks and not on_member:
        yield Violation(
            key="metrics_networks",
            value=None,
            problem="allows networks to reach metrics, but metrics are served on loopback only",
            fix="set settings.metrics_listen to member, or remove metrics_networks",
        )


def check_options_of_release(draft: Draft) -> Iterator[Violation]:
    """Check that the configured release supports every option in `settings.extra`."""
    if not has_valid(draft.settings, "extra") or not has_valid(draft.release, "version"):
        return
    version = draft.release.version
    if not is_known(version):
        return
    for name in draft.settings.extra:
        minors = [minor for minor in MINORS if key_in(minor, name)]
        if version.minor not in minors:
            yield Violation(
                key=f"settings.extra.{name}",
                value=None,
                problem=f"is not an option of etcd {version}",
                fix=f"remove this option, or choose a release of {' or '.join(minors)}",
            )


def check_lease_checkpoints(draft: Draft) -> Iterator[Violation]:
    """Check that LeaseCheckpointPersist is only enabled together with LeaseCheckpoint."""
    extra = draft.settings.extra if has_valid(draft.settings, "extra") else {}
    if extra.get("LeaseCheckpointPersist") == "true" and extra.get("LeaseCheckpoint") != "true":
        yield Violation(
            key="settings.extra.LeaseCheckpointPersist",
            value="true",
            problem="needs the feature gate LeaseCheckpoint, or etcd does not start",
            fix="add `LeaseCheckpoint: true` to settings.extra",
        )


RULES = (
    check_election_timeout,
    check_small_quota,
    check_large_quota,
    check_quota_on_disk,
    check_quota_in_memory,
    check_cipher_suites,
    check_reachable_metrics,
    check_options_of_release,
    check_lease_checkpoints,
)
