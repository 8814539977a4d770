"""The profile of a cluster whose configuration names none.

It never changes for a cluster, because another one restarts the members.
"""

from dataclasses import replace

from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.stack.default_profile import OUTPUT, default_profile


def with_default_profile(spec: ClusterSpec, memory: Memory) -> ClusterSpec:
    """The cluster with its default profile, which a new cluster records."""
    default = default_profile(memory.last)
    if default is None:
        return spec  # an earlier version created this cluster
    memory.outputs[OUTPUT] = default
    return replace(spec, profile=spec.profile or default)
