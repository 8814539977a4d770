"""Determines the defaults that depend on when a cluster was created. Pure.

A cluster's defaults are recorded and never change. Another profile would restart the members,
authentication could lock out clients, and compaction deletes history.
"""

from dataclasses import replace

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.profile import KUBERNETES, Profile
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.recorded import (
    LOCAL_COMMAND,
    ROLLOUT,
    SAFE_DEFAULTS,
    LastRun,
    RecordedInput,
    Resources,
    begun_record,
    find_resource,
    rollout_output,
)

PROFILE_OUTPUT = "etcd_cluster_profile"


def default_profile(last: LastRun) -> Profile | None:
    """Return the settings profile to use if the configuration sets none.

    A new cluster gets the Kubernetes profile. An existing one keeps the default of its last run.
    """
    return last.etcd_cluster_profile if _has_finished_run(last) else KUBERNETES


def with_defaults(spec: ClusterSpec, last: LastRun, resources: Resources) -> ClusterSpec:
    """Return the spec with the defaults of its cluster, whose records are `last` and `resources`.

    Authentication that the last rollout had on stays on until the configuration turns it off.
    """
    is_safe = _has_safe_defaults(spec, last, resources)
    rollout = find_resource(resources, LOCAL_COMMAND, spec.name + ROLLOUT)
    configuration = spec.configuration
    if configuration.authentication is None and (
        is_safe or RecordedInput.parse(rollout.stdin).authentication
    ):
        configuration = copy_with(configuration, authentication=True)
    return replace(
        spec,
        configuration=configuration,
        profile=spec.profile or default_profile(last),
        has_safe_defaults=is_safe,
        root_tools=configuration.authentication is not None,
    )


def _has_safe_defaults(spec: ClusterSpec, last: LastRun, resources: Resources) -> bool:
    if not (_has_finished_run(last) or rollout_output(resources, spec.name).cluster_id):
        return not spec.adopt
    # A run can fail after the bootstrap, and then stores no outputs of the component.
    return last.safe_defaults or bool(begun_record(resources, spec.name).get(SAFE_DEFAULTS))


def _has_finished_run(last: LastRun) -> bool:
    return bool(last.cluster_id or last.etcd_cluster_version)
