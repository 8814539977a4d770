"""Lets commands run again although the stack has recorded a very long output of them.

Pulumi gives a command the output of its former run in the environment, and Linux does not start a
command with a variable of 128 KiB. Releases before 0.2.0 did not limit what their commands print.
"""

import pulumi

from etcd_cluster.components import stack_state
from etcd_cluster.operations.stack.previous_output import PREVIOUS

COMMAND = "command:local:Command"
LIMIT = 120_000  # bytes


def omit_long_outputs() -> None:
    """Gives such a command only its former standard output. Then it records a short output."""
    environments = _short_environments()

    def shorten(resource: pulumi.ResourceTransformArgs) -> pulumi.ResourceTransformResult | None:
        if resource.type_ != COMMAND or resource.name not in environments:
            return None
        if not resource.props.get("addPreviousOutputInEnv"):
            return None
        inputs = dict(resource.props)
        inputs["addPreviousOutputInEnv"] = False
        inputs["environment"] = environments[resource.name]
        return pulumi.ResourceTransformResult(inputs, resource.opts)

    if environments:
        pulumi.runtime.register_resource_transform(shorten)


def _short_environments() -> dict[str, dict[str, str]]:
    """The environment for each command whose standard error is too long, by its name."""
    environments = {}
    for urn, resource in stack_state.recorded_resources().items():
        if resource["type"] != COMMAND:
            continue
        outputs = resource["outputs"]
        stderr = outputs.get("stderr") or ""
        if len(stderr.encode()) > LIMIT:
            environments[stack_state.resource_name(urn)] = {PREVIOUS: outputs["stdout"]}
    return environments
