"""The base class of all components, and helpers for Outputs and coroutines."""

import asyncio
from collections.abc import Coroutine, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pulumi

from etcd_cluster.stack.pulumi_run import current_run


class Component(pulumi.ComponentResource):
    """A component resource. Changing its type token would replace all its resources."""

    def __init__(
        self,
        token: str,
        name: str,
        opts: pulumi.ResourceOptions | None = None,
        *,
        shown: pulumi.Inputs | None = None,  # a preview prints their changes
    ) -> None:
        super().__init__(token, name, shown, opts)

    def child(self, **options: Any) -> pulumi.ResourceOptions:  # noqa: ANN401  any option
        """Return the resource options for a child of this component."""
        return pulumi.ResourceOptions(parent=self, **options)

    def record(self, outputs: pulumi.Inputs) -> None:
        """Store outputs from which later runs learn what this run has begun or finished.

        A refresh applies nothing, so it leaves the previous ones in the state.
        """
        if not current_run().is_refresh:
            self.register_outputs(outputs)


def in_turn(value: pulumi.Output[str], after: Sequence[pulumi.Resource]) -> pulumi.Output[str]:
    """Return `value` as an Output that resolves once the resources in `after` are up to date.

    A resource with this input waits for them. Unlike `depends_on`, this is not recorded in the
    state. When a delete fails, Pulumi follows every path through the recorded graph
    (`markAsDependency`, 3.250). If each machine depended on the previous one, there would soon be
    millions of paths.
    """

    async def wait_for_urns() -> str:
        return " ".join([str(await resource.urn.future()) for resource in after])

    turn: pulumi.Output[str] = pulumi.Output.from_input(wait_for_urns())
    return pulumi.Output.all(value, turn).apply(lambda both: both[0])


def gather(value: object) -> pulumi.Output[Any]:
    """Resolve the Outputs nested in dicts and lists, like `Output.from_input` but faster.

    `Output.from_input` creates several Outputs for each key and plain value, at every depth. For
    the inputs of commands, that took a tenth of a run's time.
    """
    outputs = list(_outputs_in(value))
    return pulumi.Output.all(*outputs).apply(lambda results: _with_results(value, iter(results)))


def _outputs_in(value: object) -> Iterator[pulumi.Output[Any]]:
    if isinstance(value, pulumi.Output):
        yield value
    elif isinstance(value, dict | list):
        for part in value.values() if isinstance(value, dict) else value:
            yield from _outputs_in(part)


def _with_results(value: object, results: Iterator[object]) -> object:
    if isinstance(value, pulumi.Output):
        return next(results)
    if isinstance(value, dict):
        return {key: _with_results(part, results) for key, part in value.items()}
    if isinstance(value, list):
        return [_with_results(part, results) for part in value]
    return value


def run_in_thread[Result](work: Coroutine[Any, Any, Result]) -> Result:
    """Run a coroutine in a new thread and block until it returns its result.

    Use this for values that are needed before any resource is registered. The program's own thread
    already runs an event loop, so it cannot run a second one.
    """
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(asyncio.run, work).result()
