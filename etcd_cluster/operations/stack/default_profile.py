"""The profile of a stack whose configuration names none. The stack has it among its outputs."""

from collections.abc import Mapping
from typing import Any

from etcd_cluster.config.profile import KUBERNETES, Profile
from etcd_cluster.operations.stack import version

OUTPUT = "etcd_cluster_profile"


def default_profile(outputs: Mapping[str, Any]) -> Profile | None:
    """The default profile of this stack; None if a version without profiles created its cluster."""
    is_new = "cluster_id" not in outputs and version.OUTPUT not in outputs
    return KUBERNETES if is_new else outputs.get(OUTPUT)
