"""Records which generations of the CAs are revoked. The record only moves forward.

It is an output of the component Pki, which Pulumi stores before any member changes. So it also
covers a revocation whose run has failed.
"""

from etcd_cluster.components.stack.recorded_keys import PKI
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.state.authorities import Rotation

OUTPUT = "revoked_before"


def revoked_before(state: RecordedState) -> int:
    """Return the generation before which all CAs are revoked, or 0 if there was no revocation."""
    outputs = state.recorded(PKI, "-pki").outputs
    # Releases before 0.11.0 recorded only the phase that the latest run had begun.
    begun = Rotation.model_validate(outputs.get("renewal") or {})
    return with_revocation(int(outputs.get(OUTPUT, 0)), begun)


def with_revocation(recorded: int, phase: Rotation) -> int:
    """Return the record after a run has begun this phase."""
    return max(recorded, phase.generation if phase.revoked else 0)
