"""The observed state of a cluster to adopt. Pure."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import timedelta

from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.observed import Observation


@dataclass(frozen=True, kw_only=True)
class FormerBackups:
    """The backups that the hosts of a cluster to adopt already make for another stack."""

    cluster: str  # their name in the store
    store: str
    password: str = field(repr=False)
    every: timedelta
    keep: Mapping[str, int]  # by key of backup.keep; `within` in hours


@dataclass(frozen=True, kw_only=True)
class FormerCluster:
    """A cluster whose adoption is not finished."""

    observation: Observation
    formers: Mapping[str, FormerEtcd]  # includes members that were already taken over
    backups: FormerBackups | None = None
