"""Chooses the profile of a cluster whose configuration specifies none.

A cluster's default never changes, because a different profile would restart the members.
"""

from dataclasses import replace

from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.default_profile import OUTPUT, default_profile


def with_default_profile(spec: ClusterSpec, state: RecordedState) -> ClusterSpec:
    """Return the spec with the cluster's default `profile`, if any, where it sets none.

    The default is stored in `state.outputs`, so that later runs keep it.
    """
    default = default_profile(state.last)
    if default is None:
        return spec  # an earlier version created this cluster
    state.outputs[OUTPUT] = default
    return replace(spec, profile=spec.profile or default)
