"""Exports outputs so that they do not hide the plan: Pulumi prints them after all messages."""

from dataclasses import dataclass

import pulumi

from etcd_cluster.components.engine.saved_plans import is_bound_to_plan, unknown_in_preview
from etcd_cluster.stack.pulumi_run import current_run


@dataclass(frozen=True, kw_only=True)
class StackOutputs:
    """Exports the outputs of a single-cluster stack, hiding them in previews that print a plan."""

    prints_plan: bool
    is_first_run: bool
    cluster_id: pulumi.Output[str]  # unknown in a preview in which the rollout runs

    def export(self, name: str, value: object) -> None:
        """Export a stack output, but hide its value in a preview that prints this tool's plan.

        Pulumi's preview prints every new output, but not an existing one that becomes unknown. Such
        a preview therefore exports an existing output as unknown, and normally omits a new one.
        """
        if current_run().is_refresh:
            return  # the stack keeps the outputs of its last run
        if not self.prints_plan:
            pulumi.export(name, value)
        elif is_bound_to_plan():
            pulumi.export(name, pulumi.Output.from_input(self._hidden_unless_secret(value)))
        elif not self.is_first_run:
            pulumi.export(name, self._hidden(value))

    def _hidden(self, value: object) -> pulumi.Output[object]:
        return self.cluster_id.apply(lambda _: value)

    async def _hidden_unless_secret(self, value: object) -> object:
        """Make a stack output unknown in a saved Pulumi plan, unless it is a secret.

        Since 3.279, Pulumi rejects a secret output that is not also secret in the plan.
        """
        if isinstance(value, dict):  # one secret in it would make all of it secret in the plan
            return unknown_in_preview(value)
        is_secret = isinstance(value, pulumi.Output) and await value.is_secret()
        return value if is_secret else self._hidden(value)
