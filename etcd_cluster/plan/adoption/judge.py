"""Checks an adoption against the whole configuration, for `init`, previews and `up`. Pure."""

import math
import re
from collections.abc import Iterable, Mapping
from datetime import timedelta
from itertools import islice
from urllib.parse import unquote

from etcd_cluster.advice.actions import AGAIN, UP, ByHand, RemoveKey, SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.quantities import SIZES, format_duration, format_size
from etcd_cluster.config.rules.names import is_member_name
from etcd_cluster.config.spec import BackupSpec, ClusterSpec
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.plan.adoption.look import OLDEST_MINOR
from etcd_cluster.plan.adoption.losses import refuse_losses
from etcd_cluster.plan.adoption.obstacles import ONE_AT_A_TIME
from etcd_cluster.plan.adoption.settings import has_no_quota, lowered_limits
from etcd_cluster.plan.adoption.takeover import refusals_before_installation
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.adoption.cluster import FormerBackups, FormerCluster
from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.adoption.stages import former_etcds
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

ROOM_TO_GROW = 1.25
HOUR = timedelta(hours=1)
LATER = "You can change this after the adoption."


def judge_adoption(cluster: FormerCluster, desired: Desired, spec: ClusterSpec) -> list[Refusal]:
    """Return all refusals that prevent this configuration from adopting the cluster."""
    refusals = refusals_before_installation(cluster.observation, desired)
    running = {
        name: former
        for name, former in former_etcds(cluster.observation).items()
        if former.cluster_id == desired.adopt
    }
    for refuse in (_refuse_lower_limits, _refuse_tls):
        of_members = (refuse(spec, name, former) for name, former in running.items())
        refusals += islice(filter(None, of_members), 1)
    others = (
        refuse_member_names(running.values()),
        _refuse_large_database(spec, running, cluster.observation),
        _refuse_lost_backups(spec, cluster.backups) if cluster.backups else None,
        refuse_losses(spec, running),
    )
    return [*refusals, *filter(None, others)]


def refuse_member_names(formers: Iterable[FormerEtcd]) -> Refusal | None:
    """Return a refusal if the cluster to adopt has member names that this tool cannot use."""
    names = {name for former in formers for name, _, _ in former.members if name}
    invalid = sorted(name for name in names if not is_member_name(name))
    if not invalid:
        return None
    text = f"write a host name into the option `name` of etcd, {ONE_AT_A_TIME}"
    return refusal(
        f"members of this program cannot have these names: {comma_list(invalid)}.",
        fix_option(ByHand(task="rename_members", text=text), AGAIN),
    )


def _refuse_large_database(
    spec: ClusterSpec, formers: Mapping[str, FormerEtcd], observation: Observation
) -> Refusal | None:
    unlimited = [name for name, former in formers.items() if has_no_quota(former.process.options)]
    size = max((observation.statuses[name].db_size for name in unlimited), default=0)
    if size * ROOM_TO_GROW <= spec.settings.quota:
        return None
    quota = f"{math.ceil(size * ROOM_TO_GROW / SIZES['GiB'])}GiB"
    return refusal(
        f"the database has {size // SIZES['MiB']} MiB and no limit. "
        f"After the takeover, etcd refuses all writes at {format_size(spec.settings.quota)}.",
        fix_option(SetKey(key=("settings", "quota"), value=quota), UP),
    )


def _refuse_lower_limits(spec: ClusterSpec, name: str, former: FormerEtcd) -> Refusal | None:
    lowered = lowered_limits(former.process.options, spec.etcd_settings)
    if not lowered:
        return None
    actions = [SetKey(key=("settings", key), value=str(value)) for key, value in lowered.items()]
    return refusal(
        f"{name} runs with higher limits than the configuration has, "
        "so etcd could refuse writes after its takeover.",
        fix_option(*actions, UP, note=LATER),
    )


def _refuse_tls(spec: ClusterSpec, name: str, former: FormerEtcd) -> Refusal | None:
    settings = spec.etcd_settings
    has_rsa = any(one and one.is_rsa for one in (former.server, former.peer))
    if settings.cipher_suites and has_rsa:
        return refusal(
            f"{name} has a certificate with an RSA key, which settings.cipher_suites excludes.",
            fix_option(RemoveKey(key=("settings", "cipher_suites")), UP, note=LATER),
        )
    if settings.tls_min_version == "TLS1.3" and minor_version(former.version) == OLDEST_MINOR:
        return refusal(
            f"{name} runs etcd {OLDEST_MINOR}, which may not support TLS 1.3.",
            fix_option(RemoveKey(key=("settings", "tls_min_version")), UP, note=LATER),
        )
    return None


def _refuse_lost_backups(spec: ClusterSpec, backups: FormerBackups) -> Refusal | None:
    if spec.backup is None:
        write = ByHand(task="write_backup", text="write `backup` with this store")
        return refusal(
            f"the hosts make backups into {backups.store}. Without `backup` in the configuration, "
            "this run would stop them, and delete their password from the hosts.",
            fix_option(write, UP, note=f"This stack takes the password from the hosts. {LATER}"),
        )
    if spec.name != backups.cluster:
        return refusal(
            f"the backup store has this cluster's backups under the name {backups.cluster}, "
            f"so a cluster with the name {spec.name} would not find them.",
            fix_option(SetKey(key=("name",), value=backups.cluster), UP),
        )
    return _refuse_shorter_retention(spec.backup, backups)


def _refuse_shorter_retention(backup: BackupSpec, backups: FormerBackups) -> Refusal | None:
    """Return a refusal if a default of backup.keep would delete backups that the hosts keep."""
    if backup.read_only or _store_parts(backup.store) != _store_parts(backups.store):
        return None
    keep = backup.keep
    counts = {"last": keep.last, "within": keep.within // HOUR}
    units = {"last": backups.every, "daily": 24 * HOUR, "weekly": 7 * 24 * HOUR}
    unset = {key: count for key, count in backups.keep.items() if key not in keep.model_fields_set}
    if not any(
        count > counts.get(key, 0) and count * units.get(key, HOUR) > keep.within
        for key, count in unset.items()
    ):
        return None
    actions = [
        SetKey(
            key=("backup", "keep", key),
            value=format_duration(count * HOUR) if key == "within" else str(count),
        )
        for key, count in unset.items()
    ]
    return refusal(
        "the hosts keep backups for longer than the defaults of backup.keep, "
        "so the next backup would delete the older ones.",
        fix_option(*actions, UP, note=LATER),
    )


def _store_parts(store: str) -> list[str]:
    """Return the words of a backup store, which are the same in its URL on the hosts."""
    return re.findall(r"\w+", unquote(store))
