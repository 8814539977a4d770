"""`compare`: how the release, the settings and the VMs of two stacks differ."""

import json
from collections.abc import Mapping
from dataclasses import replace

from etcd_cluster.config.errors import Refused
from etcd_cluster.config.parse import parse
from etcd_cluster.config.stack_names import in_one_organization, is_file
from etcd_cluster.operations.commands.arguments import Answer, Arguments
from etcd_cluster.operations.commands.histories import whole_history
from etcd_cluster.operations.commands.table import drawn
from etcd_cluster.operations.environments.history import OUTPUT, newest, of_stack
from etcd_cluster.operations.environments.profiles import effective_values
from etcd_cluster.operations.environments.values import different, effective, pair, values
from etcd_cluster.operations.errors import InvalidInputError, OperationError
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.stack.configured import without_secrets
from etcd_cluster.operations.stack.default_profile import default_profile
from etcd_cluster.operations.stack.outputs import outputs

DIFFERENT = 4  # the exit code


def answer(asked: Arguments) -> Answer:
    """The differences, as a table or as JSON."""
    names = (asked.stack or "", asked.other)
    sources = in_one_organization(*names)
    if sources[0] == sources[1]:
        raise InvalidInputError(f"--stack and --with name the same stack, {names[0]}")
    one, other = (effective_values(_values(source)) for source in sources)
    keys = different(one, other)
    code = DIFFERENT if keys else 0
    if asked.json:
        both = {
            key: {name: effective(key, side.get(key)) for name, side in zip(names, (one, other), strict=True)}
            for key in keys
        }
        return Answer(json.dumps(both, indent=2), code)
    if not keys:
        return Answer(f"{names[0]} and {names[1]} have the same release and settings")
    rows = [(key, *pair(key, one.get(key), other.get(key))) for key in keys]
    return Answer(drawn(f"{names[0]} and {names[1]} differ:", ("key", *names), rows), code)


def _values(stack: str) -> Mapping[str, str]:
    """What the stack runs. If that was not recorded, its configuration."""
    found = outputs(stack)
    if OUTPUT in found or is_file(stack):
        return newest(whole_history(stack, of_stack(stack, found)))
    say(f"{stack} has not recorded what it runs, so its configuration is compared")
    try:
        spec = parse(without_secrets(stack), stack=stack)
    except Refused as refused:
        raise OperationError(str(refused)) from None
    return values(replace(spec, profile=spec.profile or default_profile(found)))
