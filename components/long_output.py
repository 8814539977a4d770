"""Lets commands run again although the stack has recorded a very long output of them.

Pulumi gives a command the output of its former run in the environment, and Linux does not start a command with a
variable of 128 KiB. Releases before 0.2.0 did not limit what their commands print.
"""

import pulumi

from etcd_cluster.components import stack_state
from etcd_cluster.operations.stack.previous_output import PREVIOUS

COMMAND = "command:local:Command"
LIMIT = 120_000  # bytes


def omit_long_outputs() -> None:
    """Gives such a command only its former standard output, which is short. Then it records a short output."""
    long = {}
    for urn, resource in stack_state.recorded_resources().items():
        recorded = resource["outputs"]
        if resource["type"] == COMMAND and len((recorded.get("stderr") or "").encode()) > LIMIT:
            long[urn.rpartition("::")[2]] = {PREVIOUS: recorded["stdout"]}

    def short(given: pulumi.ResourceTransformArgs) -> pulumi.ResourceTransformResult | None:
        if (
            given.type_ != COMMAND
            or given.name not in long
            or not given.props.get("addPreviousOutputInEnv")
        ):
            return None
        change = {"addPreviousOutputInEnv": False, "environment": long[given.name]}
        return pulumi.ResourceTransformResult({**given.props, **change}, given.opts)

    if long:
        pulumi.runtime.register_resource_transform(short)
