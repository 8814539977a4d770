"""The base of all components."""

import asyncio
from collections.abc import Coroutine, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, TypeVar

import pulumi

Result = TypeVar("Result")


class Component(pulumi.ComponentResource):
    """A component. Stacks have recorded its type token: another one replaces all its resources."""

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
        """Resource options for a child of this component."""
        return pulumi.ResourceOptions(parent=self, **options)


def in_turn(value: pulumi.Output[str], after: Sequence[pulumi.Resource]) -> pulumi.Output[str]:
    """The value, known after these resources were created or updated.

    So a resource with this input waits for them. Unlike `depends_on`, this is not recorded in the
    state. When a delete fails, Pulumi follows every path through the recorded graph
    (`markAsDependency`, 3.250). If each machine depends on the one before, there are soon millions
    of paths.
    """

    async def wait_for_urns() -> str:
        return " ".join([str(await resource.urn.future()) for resource in after])

    turn: pulumi.Output[str] = pulumi.Output.from_input(wait_for_urns())
    return pulumi.Output.all(value, turn).apply(lambda both: both[0])


def gather(value: object) -> pulumi.Output[Any]:
    """The value with the results of the Outputs in its dicts and lists.

    `Output.from_input` makes several Outputs for each key and each plain value, again at every
    depth. For the inputs of commands, that is a tenth of the time of a run.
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


def run_in_thread(work: Coroutine[Any, Any, Result]) -> Result:
    """The result, before any resource is registered.

    The thread of the program has an event loop, which cannot wait for another one.
    """
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(asyncio.run, work).result()
