"""Records the configuration that a run has applied, and compares the next one with it."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

import pulumi

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.load import encrypted_values
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.values import Values, configured_values
from etcd_cluster.environments import edits
from etcd_cluster.environments.values import feature_values
from etcd_cluster.review.access_limits import new_limit_refusal
from etcd_cluster.review.changes import Changes, with_secrets
from etcd_cluster.review.fixed import fixed_keys_refusal
from etcd_cluster.stack import project
from etcd_cluster.stack.vms import VOLUME
from etcd_cluster.state.recorded import ROLLOUT

FIRST_VERSION = "0.1.0"  # this release did not record its version


def applied_outputs(
    late: LateSpec, state: RecordedState, is_applied: pulumi.Output[bool]
) -> dict[str, pulumi.Output[Any]]:
    """Return outputs that store this run's configuration, or the last one if not `is_applied`."""
    last = state.last

    async def record(values: list[Any]) -> str:
        if not values[0]:
            return last.applied_configuration
        return edits.configuration_record(await _current_values(late))

    def features(applied: bool) -> Mapping[str, str] | None:
        return feature_values(late.spec) if applied else last.features

    recorded: pulumi.Output[str] = pulumi.Output.all(is_applied, *late.outputs.values()).apply(
        record
    )
    return {edits.APPLIED: pulumi.Output.secret(recorded), "features": is_applied.apply(features)}


async def read_changes(late: LateSpec, state: RecordedState) -> Changes:
    """Return the configuration changes since the last run, after waiting for all Outputs."""
    return _changes_to(await _current_values(late), state)


def known_changes(late: LateSpec, state: RecordedState) -> Changes:
    """Return the changes to plain configuration values, without waiting for any Output."""
    changes = _changes_to(with_secrets(configured_values(late.spec), _secret_texts()), state)
    known = [edit for edit in changes.edits if edit.place not in late.outputs]
    return replace(changes, edits=known)


def plain_changes(spec: ClusterSpec, state: RecordedState) -> Changes:
    """Return the configuration changes since the last run. They show secrets: never print them."""
    return _changes_to(configured_values(spec), state)


def refuse_fixed_keys(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if a configuration key was edited that cannot change in a running cluster."""
    if refusal := fixed_keys_refusal(plain_changes(spec, state)):
        raise messages.RefusedRunError(refusal)


def refuse_new_limits(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if this run would limit a client that could still read other keys."""
    if refusal := new_limit_refusal(plain_changes(spec, state)):
        raise messages.RefusedRunError(refusal)


def _changes_to(values: Values, state: RecordedState) -> Changes:
    data_sizes = {
        name: state.recorded(VOLUME, f"-{name}-data").outputs.get("size", 0)
        for name in Changes(values=values).names("members")
    }
    if not state.is_bootstrapped:
        return Changes(values=values, is_first_run=True, data_sizes=data_sizes)
    rollout = state.recorded_input(ROLLOUT)
    return Changes(
        values=values,
        edits=edits.find_edits(edits.applied_values(state.last, rollout, values), values),
        is_whole=edits.recorded_values(state.last) is not None,
        previous_version=state.last.etcd_cluster_version or FIRST_VERSION,
        data_sizes=data_sizes,
        file_sets={member.name: member.revision for member in rollout.members},
    )


async def _current_values(late: LateSpec) -> Values:
    spec: ClusterSpec = await late.with_known_values() if late.outputs else late.spec
    values = with_secrets(configured_values(spec), _secret_texts())
    for place, output in late.outputs.items():
        if place in values and await output.is_secret():
            values[place] = replace(values[place], is_secret=True)
    return values


def _secret_texts() -> set[str]:
    """Return the configuration values that are encrypted and appear nowhere in plain text.

    Pulumi marks a whole key as secret if one value in it is, so the values that appear in plain
    text in the configuration files are excluded.
    """
    texts = set(_scalars(encrypted_values()))
    try:
        file = project.configuration_file(pulumi.get_stack())
    except OperationError:
        return texts
    files = (project.project_file(), project.chosen_configuration_file() or file)
    return texts - set(_scalars([project.read_yaml_mapping(path) for path in files]))


def _scalars(value: object) -> Iterator[str]:
    if isinstance(value, Mapping | list):
        for entry in value.values() if isinstance(value, Mapping) else value:
            yield from _scalars(entry)
    elif not isinstance(value, bool | None):
        yield str(value)
