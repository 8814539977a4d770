"""Determines the profile of a stack that configures none. A stack output records it."""

from etcd_cluster.config.profile import KUBERNETES, Profile
from etcd_cluster.state.recorded import LastRun

OUTPUT = "etcd_cluster_profile"


def default_profile(last: LastRun) -> Profile | None:
    """Return the settings profile to use if the configuration sets none.

    A new cluster gets the Kubernetes profile. An existing one keeps the default of its last run.
    """
    is_new = not (last.cluster_id or last.etcd_cluster_version)
    return KUBERNETES if is_new else last.etcd_cluster_profile
