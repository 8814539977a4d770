"""Which certificate authorities (CAs) sign and are trusted in each rotation phase. Pure.

Certificates are signed before the rollout of the same run, so one run cannot both trust a new CA
and sign with it. In `sign` and `check`, members send a chain to the previous client CA, so that
clients that trust only that CA can connect until `done`.
"""

from dataclasses import dataclass
from typing import Literal

from pydantic import BaseModel, ConfigDict, Field

Plane = Literal["peer", "client"]
PLANES: tuple[Plane, ...] = ("peer", "client")
Phase = Literal["trust", "sign", "check", "done"]


class Trust(BaseModel):
    """The CA generation that signs certificates, and all CA generations that members trust."""

    model_config = ConfigDict(frozen=True)

    signs: int
    trusted: tuple[int, ...]  # the oldest first


class Rotation(BaseModel):
    """The phase of a CA rotation in one run.

    The output `authorities` of a stack has the last phase that was completed.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")

    generation: int = 1
    phase: Phase = "done"
    # Clients of the previous generation are refused from this phase on. It is set in `done` only if
    # the revocation starts there.
    revoked: bool = False
    attempt: int = 0  # of `check` or `trust`: incrementing it makes Pulumi run the phase again
    quiet: float = 600  # seconds of the phase `check`
    refused: tuple[str, ...] = ()  # the clients that the phase `check` has found
    # The clients that members accepted without the previous CA.
    # None if `check` did not compare them with the connected ones, as in version 0.2.0.
    accepted: tuple[str, ...] | None = Field(default=None, exclude_if=lambda names: names is None)
    # A company CA signed this generation.
    by_company: bool = Field(default=False, exclude_if=lambda by_company: not by_company)
    # The previous CAs belong to an adopted cluster. They are not a generation of this stack,
    # which lacks their private keys, so `check` comes before `sign`.
    adopted: bool = Field(default=False, exclude_if=lambda adopted: not adopted)

    def trust(self, plane: Plane) -> Trust:
        """Return which CA generation signs, and which are trusted, in this rotation phase."""
        previous, new = self.generation - 1, self.generation
        if self.phase == "done" or self.adopted or (self.revoked and plane == "client"):
            return Trust(signs=new, trusted=(new,))
        if self.phase == "trust":
            return Trust(signs=previous, trusted=(previous, new))
        return Trust(signs=new, trusted=(previous, new))

    def trusts_adopted(self, plane: Plane) -> bool:
        """Return whether members still trust the CAs from before the cluster was adopted."""
        return self.adopted and self.phase != "done" and not (self.revoked and plane == "client")

    @property
    def serves_adopted(self) -> bool:
        """Whether members use the certificates that they had before their adoption."""
        return self.adopted and self.phase in {"trust", "check"}

    @property
    def has_new_client_files(self) -> bool:
        """Whether users must copy new files to the clients in this phase."""
        return self.phase == "sign" or (self.revoked and self.phase != "done")

    @property
    def has_passed_check(self) -> bool:
        """Whether the CA rotation is in its `check` phase, and the check has passed."""
        return self.phase == "check" and not self.refused and self.accepted is not None

    @property
    def generations(self) -> tuple[int, ...]:
        """All CA generations whose private keys are needed."""
        return self.trust("peer").trusted

    def __str__(self) -> str:
        """Return the generation and the phase."""
        adopted = " after an adoption" if self.adopted else ""
        return f"generation {self.generation}, phase '{self.phase}'{adopted}"


@dataclass(frozen=True, kw_only=True)
class RotationPhases:
    """The last completed phase of a CA rotation, and the phase of this run."""

    completed: Rotation
    now: Rotation

    @property
    def is_revoking(self) -> bool:
        """Whether this run belongs to a revocation. Its last phase ends the previous peer CA."""
        return self.now.revoked or (self.completed.revoked and self.completed.phase != "done")

    def generations(self, *, may_pause: bool) -> list[int]:
        """Return the CA generations that the state must contain after this run.

        After a pause, some members still use the CAs of the completed phase.
        """
        kept = self.completed.generations if may_pause else ()
        return sorted({*kept, *self.now.generations})
