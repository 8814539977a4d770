"""Which certificate authorities sign and are trusted in each phase of their rotation. Pure."""

from dataclasses import dataclass
from typing import Literal

from pydantic import BaseModel, ConfigDict, Field

Plane = Literal["peer", "client"]
PLANES: tuple[Plane, ...] = ("peer", "client")
Phase = Literal["trust", "sign", "check", "done"]


class Trust(BaseModel):
    """The generation that signs certificates, and all generations that members trust."""

    model_config = ConfigDict(frozen=True)

    signs: int
    trusted: tuple[int, ...]  # the oldest first


class Rotation(BaseModel):
    """The phase of the rotation in one run.

    The output `authorities` of a stack has the last phase that was completed.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")

    generation: int = 1
    phase: Phase = "done"
    revoked: bool = False  # clients of the former generation are refused from the first phase on
    attempt: int = 0  # of the phase `check`, or `trust`: with another number, Pulumi runs it again
    quiet: float = 600  # seconds of the phase `check`
    refused: tuple[str, ...] = ()  # the clients that the phase `check` has found
    # The clients that members accepted without the former authority.
    # None if `check` did not compare them with the connected ones, as in version 0.2.0.
    accepted: tuple[str, ...] | None = Field(default=None, exclude_if=lambda names: names is None)
    # A company has signed this generation.
    by_company: bool = Field(default=False, exclude_if=lambda by_company: not by_company)

    def trust(self, plane: Plane) -> Trust:
        """Who signs and who is trusted in this phase."""
        former, new = self.generation - 1, self.generation
        if self.phase == "done" or (self.revoked and plane == "client"):
            return Trust(signs=new, trusted=(new,))
        if self.phase == "trust":
            return Trust(signs=former, trusted=(former, new))
        return Trust(signs=new, trusted=(former, new))

    @property
    def has_passed_check(self) -> bool:
        """Whether this is a phase `check` after which members may drop the former authority."""
        return self.phase == "check" and not self.refused and self.accepted is not None

    @property
    def generations(self) -> tuple[int, ...]:
        """All generations whose keys are needed."""
        return self.trust("peer").trusted

    def __str__(self) -> str:
        """The generation and the phase."""
        return f"generation {self.generation}, phase '{self.phase}'"


@dataclass(frozen=True, kw_only=True)
class RotationPhases:
    """The last phase that a stack has completed, and the phase of this run."""

    completed: Rotation
    now: Rotation
