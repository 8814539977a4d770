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

    def after(self, first_steps: Sequence[str]) -> "PlanText":
        """Return a copy of the plan with `first_steps` prepended."""
        return PlanText((*first_steps, *self.steps), self.effect)

    @property
    def entries(self) -> list[str]:
        """The steps, and then the effect."""
        return list(filter(None, (*self.steps, self.effect))) or [NOTHING_TO_CHANGE]

    @property
    def line(self) -> str:
        """The whole plan in one line."""
        steps = ", then ".join(self.steps) or NOTHING_TO_CHANGE
        return f"{steps}; {self.effect}" if self.effect else steps

    @property
    def lines(self) -> list[str]:
        """One line for each entry."""
        first, *others = self.steps or (NOTHING_TO_CHANGE,)
        further = [*(f"then {step}" for step in others), self.effect]
        return [LABEL + first, *(" " * len(LABEL) + text for text in further if text)]


NO_STEPS = PlanText()


def with_first_files(steps: tuple[str, ...], clients: Sequence[str]) -> PlanText:
    """Return the plan text for machines yet to be created, plus the delivery of client files."""
    if clients:
        steps += (f"write the files of these clients on their hosts: {', '.join(clients)}",)
    return PlanText(steps)
