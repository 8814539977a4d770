"""Records the last completed phase of a CA rotation."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import pulumi

from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.cluster.rollout import BootstrapAndRollout
from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.state.authorities import Rotation, RotationPhases

OUTPUT = "authorities"


@dataclass(frozen=True, kw_only=True)
class RolloutResult:
    """The outcome of a rollout, which decides whether a phase of a CA rotation is complete."""

    applied: bool = True
    waiting: Sequence[str] = ()
    left_out: Sequence[str] = ()
    refused: Sequence[str] | None = None
    accepted: Sequence[str] | None = None


def phase_after_run(last: Rotation, now: Rotation, rollout: RolloutResult) -> Rotation:
    """Return the last completed phase of the CA rotation, given the result of this run's rollout.

    Raise RunError if a rotation would end, or a revocation succeed, without a skipped member.
    """
    # At the end of a rotation, Pulumi would delete the previous CAs.
    ends_rotation = now.phase == "done" and last.phase != "done"
    starts_revoking = now.revoked and (not last.revoked or now.generation > last.generation)
    if rollout.left_out and (ends_rotation or starts_revoking):
        work = "revocation" if now.revoked else "rotation of the CAs"
        raise messages.run_error(
            f"the {work} cannot finish without {', '.join(rollout.left_out)}. "
            f"Run {quoted_pulumi('up')} again when every host answers, or is replaced"
        )
    # In a revocation, members that wait for another change have got the certificates too.
    waits = rollout.waiting and not RotationPhases(completed=last, now=now).is_revoking
    if not rollout.applied or waits or rollout.left_out:
        return last  # the rollout was skipped, or has not reached all members
    if now.phase == "check" and rollout.refused is None:
        return last  # the rollout has not looked for clients
    refused = tuple(rollout.refused or ())
    accepted = None if rollout.accepted is None else tuple(rollout.accepted)
    return copy_with(now, refused=refused, accepted=accepted)


def record_phase(
    state: RecordedState, phases: RotationPhases, cluster: BootstrapAndRollout
) -> None:
    """Store the last completed CA rotation phase in `state.outputs`, if there is a rotation."""
    before, now = phases.completed, phases.now
    if now == before == Rotation():
        return

    def output_after(values: dict[str, Any]) -> dict[str, Any]:
        phase = phase_after_run(before, now, RolloutResult(**values))
        return phase.model_dump(mode="json")

    rollout = pulumi.Output.all(
        applied=cluster.applied,
        waiting=cluster.waiting,
        left_out=cluster.left_out,
        refused=cluster.refused,
        accepted=cluster.accepted,
    )
    state.outputs[OUTPUT] = rollout.apply(output_after)
