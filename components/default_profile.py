"""The profile of a cluster whose configuration names none.

It never changes for a stack, because another one restarts the members.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pulumi

from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.stack.default_profile import OUTPUT, default_profile


def with_default_profile(spec: ClusterSpec, last: Mapping[str, Any]) -> ClusterSpec:
    """The cluster with the default profile of this stack, which a new stack records.

    `last` has the outputs of the last run.
    """
    default = default_profile(last)
    if default is None:
        return spec  # an earlier version created this cluster
    pulumi.export(OUTPUT, default)
    return replace(spec, profile=spec.profile or default)
