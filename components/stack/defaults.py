"""Applies the defaults that depend on when a cluster was created, and records them."""

from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.defaults import PROFILE_OUTPUT, default_profile, with_defaults
from etcd_cluster.state.recorded import SAFE_DEFAULTS


def with_recorded_defaults(spec: ClusterSpec, state: RecordedState) -> ClusterSpec:
    """Return the spec with the cluster's defaults, and store them in `state.outputs`."""
    spec = with_defaults(spec, state.last, state.resources)
    if profile := default_profile(state.last):
        state.outputs[PROFILE_OUTPUT] = profile
    if spec.has_safe_defaults:
        state.outputs[SAFE_DEFAULTS] = True
    return spec
