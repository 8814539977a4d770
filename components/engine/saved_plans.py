"""What `pulumi up --plan` needs.

It compares each resource with the preview that saved the plan. So their options are the same in
both, and the preview leaves each value unknown that can be another one later.
"""

import os
from functools import cache
from typing import Any

import pulumi
from pulumi.output import UNKNOWN

from etcd_cluster.operations.stack.pulumi_run import current_run

OPTIONS = {"--save-plan", "--plan", "--strict"}
VARIABLES = {"PULUMI_OPTION_SAVE_PLAN", "PULUMI_OPTION_PLAN", "PULUMI_OPTION_STRICT"}
# This version wants an input to be secret in the plan if it is secret in the run. pulumi-command
# 1.2 cannot return an unknown secret, except as `connection`.
COMPARES_SECRECY = "3.279.0"


def unknown_in_preview(value: object) -> pulumi.Output[Any]:
    """For a value that depends on the clock, or on what the hosts answer."""
    return pulumi.Output.from_input(UNKNOWN if pulumi.runtime.is_dry_run() else value)


def show_unknown_inputs(
    resource: pulumi.ResourceTransformationArgs,
) -> pulumi.ResourceTransformationResult | None:
    """In a preview, gives commands their unknown inputs without the mark of a secret.

    Newer SDKs keep that mark. pulumi-command then takes the input for an empty secret, and a saved
    plan would allow no other value. An unknown input has no value that could be printed.
    """
    if not pulumi.runtime.is_dry_run() or not resource.type_.startswith("command:"):
        return None
    inputs = {name: _plain_if_unknown(name, value) for name, value in resource.props.items()}
    return pulumi.ResourceTransformationResult(inputs, resource.opts)


def _plain_if_unknown(name: str, value: object) -> Any:  # noqa: ANN401  the same type as `value`
    if isinstance(value, list):
        return [_plain_if_unknown(name, item) for item in value]
    if not isinstance(value, pulumi.Output):
        return value

    async def choose() -> pulumi.Output[Any]:
        if await value.is_known() or not await value.is_secret():
            return value
        if name != "connection":
            _warn_if_plan_is_refused()
        return pulumi.Output.unsecret(value)

    return pulumi.Output.from_input(choose())


@cache
def _warn_if_plan_is_refused() -> None:
    if not is_bound_to_plan():
        return
    try:
        pulumi.require_pulumi_version(f"<{COMPARES_SECRECY}")
    except Exception:  # the SDK raises no other class
        pulumi.log.warn(
            f"Pulumi {COMPARES_SECRECY} and later can refuse the plan of this change in the middle "
            "of the run, because the preview does not know all its secrets. Run 'pulumi up' "
            "without a plan, or save and apply the plan with an earlier version of Pulumi"
        )


def is_bound_to_plan() -> bool:
    """Whether this run saves a plan, or follows one."""
    return bool(OPTIONS & current_run().words or VARIABLES & os.environ.keys())
