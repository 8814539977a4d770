"""What `pulumi up --plan` needs.

It compares each resource with the preview that saved the plan. So their options are the same in
both, and the preview leaves each value unknown that can be another one later.
"""

import os
from typing import Any

import pulumi
from pulumi.output import UNKNOWN

from etcd_cluster.operations.stack.pulumi_run import current_run

OPTIONS = {"--save-plan", "--plan", "--strict"}
VARIABLES = {"PULUMI_OPTION_SAVE_PLAN", "PULUMI_OPTION_PLAN", "PULUMI_OPTION_STRICT"}


def unknown_in_preview(value: object) -> pulumi.Output[Any]:
    """For a value that depends on the clock, or on what the hosts answer."""
    return pulumi.Output.from_input(UNKNOWN if pulumi.runtime.is_dry_run() else value)


def is_bound_to_plan() -> bool:
    """Whether this run saves a plan, or follows one."""
    return bool(OPTIONS & current_run().words or VARIABLES & os.environ.keys())
