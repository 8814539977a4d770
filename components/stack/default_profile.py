"""Chooses the profile of a cluster whose configuration specifies none.

A cluster's default never changes, because a different profile would restart the members.
"""

from dataclasses import replace

from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.default_profile import OUTPUT, default_profile


def with_default_profile(spec: ClusterSpec, memory: Memory) -> ClusterSpec:
    """Return the spec with the cluster's default `profile`, if any, where it sets none.

    The default is stored in `memory.outputs`, so that later runs keep it.
    """
    default = default_profile(memory.last)
    if default is None:
        return spec  # an earlier version created this cluster
    memory.outputs[OUTPUT] = default
    return replace(spec, profile=spec.profile or default)
