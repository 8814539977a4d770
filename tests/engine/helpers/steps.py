"""Records each step of a command, with the observation from which it was planned."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from etcd_cluster.apply.step import apply_step
from etcd_cluster.plan.steps import Step, UpdateFirewall
from etcd_cluster.state.observed import Observation


def recording_to(file: Path) -> Callable[..., Any]:
    """A stand-in for `apply_step`."""

    def record_and_apply(step: Step, seen: Observation, *more: Any) -> Any:
        members = () if isinstance(step, UpdateFirewall) else step.members  # in the model, addresses never change
        record(file, " ".join([type(step).__name__, *members]), seen.model_dump_json())
        return apply_step(step, seen, *more)

    return record_and_apply


def recording_environment(file: Path) -> dict[str, str]:
    """The variables with which other processes record, also those that Pulumi starts."""
    return {"PYTHONPATH": str(Path(__file__).parent / "recording"), "STEPS_FILE": str(file)}


def record(file: Path, moment: str, observation: str) -> None:
    with file.open("a") as lines:
        lines.write(json.dumps([moment, json.loads(observation)]) + "\n")


def recorded(file: Path) -> dict[str, Observation]:
    """The observation of each moment. Of a step that comes twice, the first one."""
    moments = map(json.loads, reversed(file.read_text().splitlines()))
    return {moment: Observation.model_validate(seen, extra="ignore") for moment, seen in moments}
