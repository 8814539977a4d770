"""Checks the running cluster: a preview prints its state and the plan, `pulumi up` also repairs it."""

import asyncio
import time
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

import pulumi

if TYPE_CHECKING:
    from etcd_cluster.components.cluster.probe import ProbeResult

UNKNOWN = "(known when it is made)"  # replaces values that only `pulumi up` knows; differs from every real value
MARK = (
    "environment"  # an input of the rollout that no program reads: another value runs the rollout
)


class ClusterCheck:
    """One check of all hosts, when it is first needed; none with `probe: false`."""

    def __init__(
        self, asked: Mapping[str, Any], targets: Sequence[Mapping[str, Any]], *, probe: bool
    ) -> None:
        self.probe = probe
        self._asked, self._targets = asked, targets
        self._seen: asyncio.Future[ProbeResult | None] | None = None
        self.changed = (
            False  # whether this run changes a membership, and so the input of the rollout
        )
        self.rolled_out = False  # whether the rollout has run

    async def seen(self) -> "ProbeResult | None":
        """What the hosts report; None, after a warning, if they cannot be checked."""
        from etcd_cluster.components.cluster.probe import probe_hosts  # noqa: PLC0415  slow to import

        if self._seen is None:
            members = [_marked(target) for target in self._targets]
            known: pulumi.Output[dict[str, Any]] = pulumi.Output.from_input(
                {**_marked(self._asked), "members": members}
            )
            self._seen = asyncio.ensure_future(probe_hosts(known))
        return await self._seen

    def report(
        self,
        known_cluster: pulumi.Output[str],
        joining: pulumi.Output[list[str]],
        installing: pulumi.Output[list[str]],
        name: pulumi.Output[str],
    ) -> None:
        """In preview, prints the state and the plan; RunError if the change is refused.

        If `name` fails, nothing else is printed: the hosts would be reported as those of another cluster.
        """
        if not self.probe or not pulumi.runtime.is_dry_run():
            return

        async def report(known: Sequence[Any]) -> None:
            from etcd_cluster.components.cluster.probe import print_preview  # noqa: PLC0415

            if seen := await self.seen():
                print_preview(seen, *known[:3])

        known = pulumi.Output.all(_marked(known_cluster), joining, installing, _marked(name))
        _: pulumi.Output[None] = known.apply(report)

    def warn_unless_rolled_out(self) -> None:
        """After the rollout of `pulumi up`. If it has run, it has printed the warnings that are still true."""
        if (
            self.rolled_out
            or pulumi.runtime.is_dry_run()
            or self._seen is None
            or not self._seen.done()
        ):
            return
        from etcd_cluster.components.cluster.probe import print_warnings  # noqa: PLC0415

        if seen := self._seen.result():
            print_warnings(seen)

    def options(self, name: str) -> pulumi.ResourceOptions:
        """Options of the rollout: it also runs if only the cluster differs from the configuration."""

        def runs(_: pulumi.ResourceHookArgs) -> None:
            self.rolled_out = True

        hook = pulumi.ResourceHook(f"{name}-rollout-runs", runs)
        return pulumi.ResourceOptions(
            ignore_changes=[MARK],
            transforms=[self._unless_as_configured] if self.probe else [],
            hooks=pulumi.ResourceHookBinding(before_create=[hook], before_update=[hook]),
        )

    async def _unless_as_configured(
        self, rollout: pulumi.ResourceTransformArgs
    ) -> pulumi.ResourceTransformResult | None:
        if self.changed and not pulumi.runtime.is_dry_run():
            return None  # the rollout runs anyway, and checks the hosts itself
        from etcd_cluster.components.cluster.probe import is_repair_needed  # noqa: PLC0415

        seen = await self.seen()
        if seen is None or not is_repair_needed(seen):
            return None
        rollout.opts.ignore_changes = None
        return pulumi.ResourceTransformResult(props=rollout.props, opts=rollout.opts)


def mark() -> dict[str, str]:
    """A new value of the input MARK. The engine keeps the former value, unless the cluster must be repaired."""
    return {"ETCD_CLUSTER_RUN": str(time.time_ns())}


def _marked(value: object) -> Any:  # noqa: ANN401  the same type as `value`
    """The value, with UNKNOWN in place of everything that only `pulumi up` knows."""
    if isinstance(value, Mapping):
        return {key: _marked(part) for key, part in value.items()}
    if isinstance(value, pulumi.Output):
        return value.apply(
            lambda known: UNKNOWN if pulumi.contains_unknowns(known) else known,
            run_with_unknowns=True,
        )
    return value
