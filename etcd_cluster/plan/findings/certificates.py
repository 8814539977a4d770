"""Reports member certificates and CAs that are due for renewal, and unfinished rotations. Pure."""

from collections.abc import Iterator
from datetime import datetime

from etcd_cluster.advice.actions import GENERATION_KEY, REPLACE_ADOPTED, UP, RaiseKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.state.client_copies import iso_date
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.state.observed import Observation

AUTHORITIES = ("peer-ca", "client-ca")
LEAVES = ("peer", "server", "tools")
FINISH_ROTATION = fix_option(UP, note="Repeat it until the rotation reaches the phase 'done'.")


def due_certificates(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    """Yield findings for member certificates and CAs that are due for renewal.

    The renewal periods come from `desired.last_run`. If that is unset, only expired certificates
    are reported. It is unset during `pulumi up`, which renews certificates and warns about CAs
    itself.
    """
    replace_former = fix_option(REPLACE_ADOPTED, UP)
    last_run = desired.last_run
    seconds = last_run.renew_clients.total_seconds() if last_run else 0
    if ends := _ends_before(observation, LEAVES, seconds):
        yield ClusterFinding(
            kind="due",
            members=tuple(ends),
            message=f"certificates of {', '.join(ends)} are due for renewal: "
            f"the first one is valid only until {iso_date(min(ends.values()))}",
            fix=(replace_former if desired.adopt else fix_option(UP),),
        )
    seconds = last_run.renew_authorities.total_seconds() if last_run else 0
    if ends := _ends_before(observation, AUTHORITIES, seconds):
        rotate = fix_option(RaiseKey(key=GENERATION_KEY), UP)
        if desired.renewal:
            rotate = FINISH_ROTATION
        yield ClusterFinding(
            kind="due",
            message=f"a CA is valid only until {iso_date(min(ends.values()))}, "
            f"and all its certificates expire with it ({manual_page('certificates')})",
            fix=(replace_former if desired.adopt else rotate,),
        )


def unfinished_rotation(desired: Desired) -> Iterator[ClusterFinding]:
    """Yield a finding if the last `pulumi up` left a CA rotation before its final phase."""
    rotation = desired.renewal
    if not (desired.last_run and rotation) or rotation.phase == "done":
        return
    if rotation.adopted and rotation.phase == "trust":
        return  # an adopted cluster may keep its certificates
    message = (
        f"the rotation of the CAs is unfinished ({rotation}), so members still trust a previous CA"
    )
    yield ClusterFinding(kind="rotation", message=message, fix=(FINISH_ROTATION,))


def _ends_before(
    observation: Observation, names: tuple[str, ...], seconds: float
) -> dict[str, datetime]:
    """Return each member's earliest expiry among these certificates, if within `seconds`."""
    ends = {}
    for member, inspection in sorted(observation.inspections.items()):
        own = [end for name, end in inspection.certificates.items() if name in names]
        if seconds and own and min(own).timestamp() < observation.clock + seconds:
            ends[member] = min(own)
    return ends
