"""Compares the configuration with the cluster to adopt: its settings and its backups. Pure."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.operations.plan.adoption.look import OLDEST_MINOR
from etcd_cluster.operations.plan.adoption.settings import (
    differing_settings,
    lowered_limits,
    settings_lines,
)
from etcd_cluster.operations.plan.refusals import refusal
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.operations.state.fixes import UP, ByHand, RemoveKey, SetKey, way

LATER = "You can change this after the adoption."


@dataclass(frozen=True, kw_only=True)
class FormerBackups:
    """The backups that the hosts make for another stack."""

    cluster: str  # their name in the store
    store: str
    password: str = field(repr=False)


def refuse_configuration(
    spec: ClusterSpec, formers: Mapping[str, FormerEtcd], backups: FormerBackups | None
) -> Refusal | None:
    """The refusal if members, clients or backups would not work with this configuration."""
    for name, former in formers.items():
        if found := _refuse_lower_limits(spec, name, former) or _refuse_tls(spec, name, former):
            return found
    return _refuse_lost_backups(spec, backups) if backups else None


def _refuse_lower_limits(spec: ClusterSpec, name: str, former: FormerEtcd) -> Refusal | None:
    lowered = lowered_limits(former.process.options, spec.etcd_settings)
    if not lowered:
        return None
    actions = [SetKey(key=f"settings.{key}", value=str(value)) for key, value in lowered.items()]
    return refusal(
        f"{name} runs with higher limits than the configuration has, "
        "so etcd could refuse writes after its takeover.",
        way(*actions, UP, note=LATER),
    )


def _refuse_tls(spec: ClusterSpec, name: str, former: FormerEtcd) -> Refusal | None:
    settings = spec.etcd_settings
    has_rsa = any(one and one.is_rsa for one in (former.server, former.peer))
    if settings.cipher_suites and has_rsa:
        return refusal(
            f"{name} has a certificate with an RSA key, which settings.cipher_suites excludes.",
            way(RemoveKey(key="settings.cipher_suites"), UP, note=LATER),
        )
    if settings.tls_min_version == "TLS1.3" and minor_version(former.version) == OLDEST_MINOR:
        return refusal(
            f"{name} runs etcd {OLDEST_MINOR}, which may not support TLS 1.3.",
            way(RemoveKey(key="settings.tls_min_version"), UP, note=LATER),
        )
    return None


def _refuse_lost_backups(spec: ClusterSpec, backups: FormerBackups) -> Refusal | None:
    if spec.backup is None:
        write = ByHand(task="write_backup", words="write `backup` with this store")
        return refusal(
            f"the hosts make backups into {backups.store}. Without `backup` in the configuration, "
            "this run would end them, and delete their password from the hosts.",
            way(write, UP, note=f"This stack takes the password from the hosts. {LATER}"),
        )
    if spec.name != backups.cluster:
        return refusal(
            f"the store has the backups of this cluster under the name {backups.cluster}, "
            f"so a cluster with the name {spec.name} would not find them.",
            way(SetKey(key="name", value=backups.cluster), UP),
        )
    return None


def settings_warning(spec: ClusterSpec, formers: Mapping[str, FormerEtcd]) -> str:
    """The settings that the takeover changes; empty if there are none."""
    differing: dict[str, object] = {}
    for former in formers.values():
        differing |= differing_settings(former.process.options, spec.etcd_settings)
    if not differing:
        return ""
    heading = "the takeover changes settings of etcd. These lines keep the former values:"
    return "\n".join([heading, *settings_lines(differing)])
