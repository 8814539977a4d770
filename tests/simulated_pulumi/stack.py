"""A stack on the simulated engine, with the commands of Pulumi that change it."""

import contextvars
import runpy
from collections.abc import Callable, Collection, Mapping
from contextlib import closing
from dataclasses import dataclass, field, replace
from itertools import count
from pathlib import Path
from typing import Any

import pulumi
from pulumi.runtime import settings, stack

from tests.simulated_pulumi import state
from tests.simulated_pulumi.deployment import Deployment, Verb
from tests.simulated_pulumi.loop import SimulatedLoop
from tests.simulated_pulumi.monitor import Message, Monitor
from tests.simulated_pulumi.operations import OLDEST_FIRST, Operation, Operations, Order
from tests.simulated_pulumi.providers import KilledError, Provider, Stash
from tests.simulated_pulumi.sdk import faster_sdk
from tests.simulated_pulumi.state import Resources

ORGANIZATION = "organization"  # of every stack on a self-managed backend
KILLED = 137


@dataclass(frozen=True)
class Result:
    """How a command of Pulumi has ended."""

    code: int
    steps: list[Operation]  # what it has begun, or in a preview, what it plans
    operations: list[Operation]  # those of providers that have succeeded
    errors: list[Exception]
    messages: list[Message]  # of the program


@dataclass
class Stack:
    project: str
    name: str
    config: dict[str, str] = field(default_factory=dict)  # as the engine passes it: structured values are JSON
    secret_keys: tuple[str, ...] = ()
    resources: Resources = ()
    clock: int = 0

    def export(self, *, show_secrets: bool = True) -> dict[str, Any]:
        return state.exported(self.resources, show_secrets=show_secrets)

    def unprotect(self, urns: Collection[str] | None) -> None:
        """Do what `pulumi state unprotect` does for these resources, or with --all for None."""
        chosen = {one for one in self.resources if urns is None or one.urn in urns}
        self.resources = tuple(replace(one, protect=False) if one in chosen else one for one in self.resources)

    def run(
        self,
        verb: Verb,
        program: Path | None,
        providers: Mapping[str, Provider],
        *,
        is_preview: bool = False,
        order: Order = OLDEST_FIRST,
        killed_after: int | None = None,
        replaced: Collection[str] = (),
    ) -> Result:
        """Run a command with --skip-preview, or only its preview. Without a program, it lacks --run-program."""
        deployment = Deployment(
            verb=verb,
            is_preview=is_preview,
            forced=replaced,
            previous=self.resources,
            providers={"pulumi:index:Stash": Stash(), **providers},
            operations=Operations(order, killed_after),
            clock=count(self.clock + 1),
        )
        monitor = Monitor(deployment, f"{self.name}::{self.project}", self._read)

        def finish_operation() -> bool:
            self._save(deployment)  # the command of a resource can export the state
            return deployment.operations.finish_one()

        work = self._run_program(program, monitor, deployment) if program else deployment.finish()
        with faster_sdk():
            is_killed = contextvars.Context().run(_run_until_killed, work, deployment, finish_operation)
        if not is_killed:
            deployment.save_stack_outputs()
            self._save(deployment)
        self.clock = next(deployment.clock)
        code = KILLED if is_killed else int(bool(deployment.errors))
        return Result(code, deployment.steps, deployment.operations.done, deployment.errors, monitor.messages)

    def _save(self, deployment: Deployment) -> None:
        if not deployment.is_preview:
            self.resources = deployment.state

    def _read(self, name: str) -> Resources | None:
        return self.resources if name in {self.name, f"{ORGANIZATION}/{self.project}/{self.name}"} else None

    async def _run_program(self, program: Path, monitor: Monitor, deployment: Deployment) -> None:
        """Do what the language host does."""
        options = {"monitor": monitor, "engine": monitor, "dry_run": deployment.is_preview}
        settings.configure(settings.Settings(self.project, self.name, organization=ORGANIZATION, **options))
        settings.SETTINGS.callbacks = monitor.callbacks
        pulumi.runtime.set_all_config(self.config, list(self.secret_keys))
        try:
            await stack.run_in_stack(lambda: runpy.run_path(str(program), run_name="__main__"))
        except (pulumi.RunError, SystemExit) as error:
            if not deployment.is_stopped:
                deployment.fail(error)


def _run_until_killed(work: Any, deployment: Deployment, finish_operation: Callable[[], bool]) -> bool:
    """Run `work` and the operations that it has started, and return whether Pulumi was killed first."""
    with closing(SimulatedLoop(finish_operation)) as loop:
        loop.set_exception_handler(lambda *_: None)  # a process that ends does not collect the errors of its tasks
        try:
            loop.run_until_complete(work)
            loop.run_until_complete(deployment.wait_for_steps())
        except KilledError:
            return True
        finally:
            deployment.is_stopped = True
            loop.end_tasks()
    return False
