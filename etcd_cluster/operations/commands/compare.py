"""`compare`: how the release, the settings and the VMs of two stacks differ."""

import json
from collections.abc import Mapping
from dataclasses import replace

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from etcd_cluster.config.stack_names import in_one_organization, is_outputs_file
from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.commands.shared.histories import whole_history
from etcd_cluster.operations.commands.status.table import draw_table
from etcd_cluster.operations.environments.history import (
    OUTPUT,
    history_from_outputs,
    running_values,
)
from etcd_cluster.operations.environments.profiles import effective_values
from etcd_cluster.operations.environments.values import (
    comparable_values,
    differing_keys,
    effective_value,
    format_pair,
)
from etcd_cluster.operations.errors import InvalidInputError, OperationError
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.stack.current_config import read_without_secrets
from etcd_cluster.operations.stack.default_profile import default_profile
from etcd_cluster.operations.stack.outputs import read_outputs

DIFFERENT = 4  # the exit code


def answer(asked: Arguments) -> Answer:
    """The differences, as a table or as JSON."""
    names = (asked.stack or "", asked.other)
    sources = in_one_organization(*names)
    if sources[0] == sources[1]:
        raise InvalidInputError(f"--stack and --with name the same stack, {names[0]}")
    one, other = (effective_values(_values(source)) for source in sources)
    keys = differing_keys(one, other)
    code = DIFFERENT if keys else 0
    if asked.json:
        both = {
            key: {
                name: effective_value(key, side.get(key))
                for name, side in zip(names, (one, other), strict=True)
            }
            for key in keys
        }
        return Answer(json.dumps(both, indent=2), code)
    if not keys:
        return Answer(f"{names[0]} and {names[1]} have the same release and settings")
    rows = [(key, *format_pair(key, one.get(key), other.get(key))) for key in keys]
    return Answer(draw_table(f"{names[0]} and {names[1]} differ:", ("key", *names), rows), code)


def _values(stack: str) -> Mapping[str, str]:
    """What the stack runs. If that was not recorded, its configuration."""
    found = read_outputs(stack)
    if OUTPUT in found or is_outputs_file(stack):
        return running_values(whole_history(stack, history_from_outputs(stack, found)))
    print_progress(f"{stack} has not recorded what it runs, so its configuration is compared")
    try:
        spec = parse(read_without_secrets(stack), stack=stack)
    except InvalidConfigError as refused:
        raise OperationError(str(refused)) from None
    return comparable_values(replace(spec, profile=spec.profile or default_profile(found)))
