"""What the engine asks of a provider, and the providers that need no hosts."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import IntEnum
from typing import NamedTuple

from tests.simulated_pulumi.state import Resource
from tests.simulated_pulumi.values import Properties, differs_at, plain


class OperationFailedError(Exception):
    """An operation of a provider, or a hook, has failed. Pulumi shows the message."""


class WaitingError(OperationFailedError):
    """The operation waits for another one. It is tried again after the others, and fails if none is left."""


class KilledError(BaseException):
    """The run is killed. This is no Exception, so that no code handles it. Pulumi's state stays as it was saved."""


class Change(IntEnum):
    NONE = 0
    UPDATE = 1
    REPLACE = 2


class Provider:
    """Manages one type of resource. This one has no effects, and its outputs are its inputs."""

    replaced_by: tuple[str, ...] = ()  # the paths of the inputs that cannot be updated
    deletes_first = False  # before a replacement, unless the resource has `delete_before_replace`

    def configured(self, configuration: Properties) -> Provider:  # noqa: ARG002
        """Return the provider for resources whose explicit provider has these inputs."""
        return self

    def check(self) -> None:
        """Raise OperationFailedError if the provider cannot work with its configuration."""

    def diff(self, old: Resource, inputs: Properties) -> Change:
        """Return how to apply the inputs. `old` has the `ignore_changes` and `replace_on_changes` of this run."""
        if differs_at(self.replaced_by, old.inputs, inputs):
            return Change.REPLACE
        return Change.NONE if plain(old.inputs) == plain(inputs) else Change.UPDATE

    def predict(self, old: Resource | None, new: Resource) -> Properties:  # noqa: ARG002
        """Return the outputs that a preview knows. The others are unknown."""
        return new.inputs

    def create(self, new: Resource) -> Properties:
        return self.predict(None, new)

    def update(self, old: Resource, new: Resource) -> Properties:
        return self.predict(old, new)

    def delete(self, old: Resource) -> None:
        pass

    def read(self, old: Resource) -> Properties | None:
        """Return the current outputs, or None if the resource is gone."""
        return old.outputs


class Stash(Provider):
    """`pulumi.Stash`, which keeps its first input."""

    def predict(self, old: Resource | None, new: Resource) -> Properties:
        value = new.inputs.get("input")
        return {"input": value, "output": old.outputs["output"] if old else value}


class Call(NamedTuple):
    """What a command resource runs."""

    line: str
    stdin: str
    environment: dict[str, str]
    inputs: Properties  # all of them, without markers of secrets


class Printed(NamedTuple):
    stdout: str = ""
    stderr: str = ""


@dataclass
class Command(Provider):
    """`local.Command` and `remote.Command` of pulumi-command. `run` raises OperationFailedError if it fails."""

    run: Callable[[Call], Printed]
    replaced_by = ("triggers",)

    def create(self, new: Resource) -> Properties:
        return new.inputs | self._printed(new.inputs.get("create"), new, {})

    def update(self, old: Resource, new: Resource) -> Properties:
        return new.inputs | self._printed(new.inputs.get("update", new.inputs.get("create")), new, old.outputs)

    def delete(self, old: Resource) -> None:
        self._printed(old.inputs.get("delete"), old, old.outputs)

    def _printed(self, line: object, resource: Resource, outputs: Properties) -> Properties:
        previous = {stream: plain(outputs.get(stream, "")) for stream in Printed._fields}
        if line is None:
            return previous
        inputs = plain(resource.inputs)
        environment = inputs.get("environment", {})
        if inputs.get("addPreviousOutputInEnv", True):
            environment |= {f"PULUMI_COMMAND_{stream.upper()}": text for stream, text in previous.items() if text}
        printed = self.run(Call(plain(line), inputs.get("stdin", ""), environment, inputs))
        return {stream: text.removesuffix("\n") for stream, text in printed._asdict().items()}
