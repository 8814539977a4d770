"""The previous keys of a client of two clusters open the other one until it has a new authority too."""

import pytest

from etcd_cluster.components.pki import cross_signing
from etcd_cluster.components.stack import recorded_keys
from etcd_cluster.state.authorities import Rotation, RotationPhases
from tests.components.stacks import recorded_state
from tests.helpers.forged import stranger

FIRST, SECOND = Rotation(), Rotation(generation=2)
SIGNING = Rotation(generation=2, phase="sign")
REVOKING = Rotation(generation=2, phase="trust", revoked=True)


def signatures() -> list[cross_signing.CrossSignature]:
    signed = {"type": recorded_keys.CERTIFICATE, "outputs": {"certPem": stranger("events etcd client g1").certificate}}
    state = recorded_state(resources={"urn::c-client-authority-g1-apiserver-for-events": signed})
    return cross_signing.recorded_signatures(state, "apiserver", "events")


@pytest.mark.parametrize(
    ("own", "other", "warns"),
    [
        (FIRST, FIRST, False),
        (SIGNING, FIRST, False),
        (REVOKING, FIRST, True),
        (SECOND, FIRST, True),
        (REVOKING, SIGNING, True),
        (REVOKING, REVOKING, False),
        (FIRST, REVOKING, False),
    ],
)
def test_a_run_warns_if_only_the_own_cluster_refuses_them(own: Rotation, other: Rotation, *, warns: bool) -> None:
    previous = cross_signing.previous_signatures(signatures(), own, RotationPhases(completed=FIRST, now=other))
    warning = cross_signing.previous_keys_warning(previous, ("c", "events"), own, other)
    assert ("set certificates.authority.generation of events to 2" in warning, bool(warning)) == (warns, warns)


def test_a_signature_is_forgotten_only_after_a_run_that_has_ended_it_or_when_it_expires() -> None:
    assert cross_signing.previous_signatures(signatures(), SECOND, RotationPhases(completed=FIRST, now=REVOKING))
    assert not cross_signing.previous_signatures(signatures(), SECOND, RotationPhases(completed=REVOKING, now=REVOKING))
    expired = cross_signing.CrossSignature(generation=1, signer=1, expires="2020-01-01T00:00:00+00:00")
    assert not cross_signing.previous_signatures([expired], SECOND, RotationPhases(completed=FIRST, now=FIRST))
