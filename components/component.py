"""The base of all components."""

import asyncio
import sys
from collections.abc import Coroutine, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any, TypeVar

import pulumi

FRAMES = 7  # six of Pulumi's SDK, and the line that creates the resource

Result = TypeVar("Result")


class Component(pulumi.ComponentResource):
    """A component. Stacks have recorded its type token: another one replaces all its resources."""

    def __init__(self, token: str, name: str, opts: pulumi.ResourceOptions | None = None) -> None:
        super().__init__(token, name, None, opts)

    def child(self, **options: Any) -> pulumi.ResourceOptions:  # noqa: ANN401  what ResourceOptions takes
        """Resource options for a child of this component."""
        return pulumi.ResourceOptions(parent=self, **options)


@contextmanager
def short_stack_traces() -> Iterator[None]:
    """In this context, Pulumi records the line that creates a resource, but not all callers of that line.

    They would be a fifth of the state, which Pulumi writes twice for each resource that changes.
    """
    former = vars(sys).get("tracebacklimit")
    sys.tracebacklimit = FRAMES
    try:
        yield
    finally:
        vars(sys)["tracebacklimit"] = former


def in_turn(value: pulumi.Output[str], after: Sequence[pulumi.Resource]) -> pulumi.Output[str]:
    """The value, known after these resources were created or updated. A resource with this input waits for them.

    Unlike `depends_on`, this is not recorded in the state. When a delete fails, Pulumi follows every path through the
    recorded graph (`markAsDependency`, 3.250). If each machine depends on the one before, there are soon millions of
    paths.
    """

    async def created() -> str:
        return " ".join([str(await resource.urn.future()) for resource in after])

    turn: pulumi.Output[str] = pulumi.Output.from_input(created())
    return pulumi.Output.all(value, turn).apply(lambda known: known[0])


def run_in_thread(work: Coroutine[Any, Any, Result]) -> Result:
    """The result, before any resource is registered. This thread has an event loop, which cannot wait for another."""
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(asyncio.run, work).result()
