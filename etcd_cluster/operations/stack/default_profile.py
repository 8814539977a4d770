"""The profile of a stack whose configuration names none. The stack has it among its outputs."""

from etcd_cluster.config.profile import KUBERNETES, Profile
from etcd_cluster.operations.stack.recorded import LastRun

OUTPUT = "etcd_cluster_profile"


def default_profile(last: LastRun) -> Profile | None:
    """The default profile of this stack; None if a version without profiles created its cluster."""
    is_new = not (last.cluster_id or last.etcd_cluster_version)
    return KUBERNETES if is_new else last.etcd_cluster_profile
