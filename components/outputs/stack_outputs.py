"""Exports outputs so that they do not hide the plan: Pulumi prints them after all messages."""

from dataclasses import dataclass

import pulumi

from etcd_cluster.components.engine.saved_plans import is_bound_to_plan


@dataclass(frozen=True, kw_only=True)
class StackOutputs:
    """The outputs of a stack with one cluster. Only previews differ, and they record nothing."""

    prints_plan: bool
    is_first_run: bool
    cluster_id: pulumi.Output[str]  # unknown in a preview in which the rollout runs

    def export(self, name: str, value: object) -> None:
        """A preview prints every new output, but no existing one that becomes unknown."""
        if not self.prints_plan:
            pulumi.export(name, value)
        elif not self.is_first_run or is_bound_to_plan():
            pulumi.export(name, self.cluster_id.apply(lambda _: value))
