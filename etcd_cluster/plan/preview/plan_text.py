"""Formats a plan as a list, as a single line, or with one step per line. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass

NOTHING_TO_CHANGE = "nothing to change"
LABEL = "plan: "


@dataclass(frozen=True)
class PlanText:
    """The steps in their order, and how their restarts affect the cluster."""

    steps: tuple[str, ...] = ()
    effect: str = ""

    def after(self, first_steps: Sequence[str]) -> PlanText:
        """Return a copy of the plan with `first_steps` prepended."""
        return PlanText((*first_steps, *self.steps), self.effect)

    @property
    def entries(self) -> list[str]:
        """The text of each step, then any effect on availability; never an empty list."""
        return list(filter(None, (*self.steps, self.effect))) or [NOTHING_TO_CHANGE]

    @property
    def line(self) -> str:
        """The text of all steps, then any effect on availability, in one line."""
        steps = ", then ".join(self.steps) or NOTHING_TO_CHANGE
        return f"{steps}; {self.effect}" if self.effect else steps

    @property
    def lines(self) -> list[str]:
        """The plan as printable lines: one per step, then any effect on availability."""
        first, *others = self.steps or (NOTHING_TO_CHANGE,)
        further = [*(f"then {step}" for step in others), self.effect]
        return [LABEL + first, *(" " * len(LABEL) + text for text in further if text)]


NO_STEPS = PlanText()


def with_first_files(steps: tuple[str, ...], clients: Sequence[str]) -> PlanText:
    """Return `steps` as plan text, plus a step that delivers files to `clients`, if any."""
    if clients:
        steps += (f"write the files of these clients on their hosts: {', '.join(clients)}",)
    return PlanText(steps)
