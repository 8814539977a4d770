"""Lets commands run again although the stack has recorded a very long output of them.

Pulumi gives a command the output of its previous run in the environment, and Linux does not start a
command with a variable of 128 KiB. Releases before 0.2.0 did not limit what their commands print.
"""

import pulumi

from etcd_cluster.stack.previous_output import PREVIOUS
from etcd_cluster.state.recorded import LOCAL_COMMAND, Resources, of_type

LIMIT = 120_000  # bytes


def transforms(resources: Resources) -> list[pulumi.ResourceTransform]:
    """Return transforms that keep oversized recorded stderr out of a command's environment.

    Pulumi passes a command its previous output in environment variables, and Linux does not start a
    process with a variable of 128 KiB. An affected command gets only its previous stdout, so it can
    start and record a shorter output.
    """
    environments = _short_environments(resources)

    def shorten(resource: pulumi.ResourceTransformArgs) -> pulumi.ResourceTransformResult | None:
        if resource.type_ != LOCAL_COMMAND or resource.name not in environments:
            return None
        if not resource.props.get("addPreviousOutputInEnv"):
            return None
        inputs = dict(resource.props)
        inputs["addPreviousOutputInEnv"] = False
        inputs["environment"] = environments[resource.name]
        return pulumi.ResourceTransformResult(inputs, resource.opts)

    return [shorten] if environments else []


def _short_environments(resources: Resources) -> dict[str, dict[str, str]]:
    """Map each command with oversized recorded stderr to an environment with only its stdout."""
    return {
        command.name: {PREVIOUS: command.stdout}
        for command in of_type(resources, LOCAL_COMMAND)
        if len(command.outputs.get("stderr", "").encode()) > LIMIT
    }
