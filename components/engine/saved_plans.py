"""Supports saved plans (`pulumi up --plan`).

Pulumi compares each resource with the preview that saved the plan. Resource options must be the
same in both, and the preview must leave every value unknown that could change later.
"""

from functools import cache
from typing import Any

import pulumi

from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.engine import messages
from etcd_cluster.stack.pulumi_run import current_run

OPTIONS = {"--save-plan", "--plan", "--strict"}
# From this version on, a secret input must also be secret in the saved plan. pulumi-command
# 1.2 cannot return an unknown secret, except as `connection`.
COMPARES_SECRECY = "3.279.0"


def unknown_in_preview(value: object) -> pulumi.Output[Any]:
    """Return `value` as an Output that is unknown in a preview.

    Use this for values that depend on the clock or on the state of the hosts.
    """
    return pulumi.Output.from_input(pulumi.UNKNOWN if pulumi.runtime.is_dry_run() else value)


def show_unknown_inputs(
    resource: pulumi.ResourceTransformationArgs,
) -> pulumi.ResourceTransformationResult | None:
    """Remove the secret flag from the unknown inputs of commands in a preview.

    Newer SDKs keep that flag. pulumi-command then treats the input as an empty secret, and a saved
    plan would allow no other value. An unknown input has no value that could leak.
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
        messages.warn(
            f"Pulumi {COMPARES_SECRECY} and later can refuse the plan of this change in the middle "
            "of the run, because the preview does not know all its secrets. "
            f"Run {quoted_pulumi('up')} "
            "without a plan, or save and apply the plan with an earlier version of Pulumi"
        )


def is_bound_to_plan() -> bool:
    """Return whether this run saves or applies a Pulumi update plan (`--save-plan`, `--plan`)."""
    return bool(OPTIONS & current_run().options.keys())
