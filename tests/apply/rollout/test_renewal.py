import pytest

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.rollout.down_members import with_only_new_certificates
from etcd_cluster.plan.steps import RenewCertificates
from etcd_cluster.state.observed import Observation, ServedCertificate
from tests.helpers.desired_states import desired, file_set
from tests.helpers.generated_observations import UNITS, confirmed
from tests.helpers.observations import changed, refusal_message
from tests.helpers.runs import run
from tests.helpers.world import world


def test_a_change_of_certificates_restarts_no_member() -> None:
    place = world(3)
    run(place)
    place.wanted = desired(3, file_set(credentials="renewed"))
    started = {name: machine.since for name, machine in place.machines.items()}
    run(place)
    assert {name: machine.since for name, machine in place.machines.items()} == started
    assert {machine.current for machine in place.machines.values()} == {file_set(credentials="renewed").id}


def test_expired_certificates_of_all_members_are_renewed_without_restarts() -> None:
    place = world(3)
    run(place)
    place.expired = {file_set().credentials}
    place.wanted = desired(3, file_set(credentials="renewed"))
    started = {name: machine.since for name, machine in place.machines.items()}
    run(place)
    assert {name: machine.since for name, machine in place.machines.items()} == started
    assert {machine.last_good for machine in place.machines.values()} == {file_set(credentials="renewed").id}


def test_expired_certificates_of_some_members_are_renewed_at_the_same_time() -> None:
    seen, _ = confirmed(5)
    past = (ServedCertificate(port="client", serial="0A", wanted="0A", complaint="certificate has expired"),)
    for name in ("m1", "m2"):
        seen = changed(seen, name, status=None, entries=None, served=past)
    steps = plan(seen, desired(5, file_set(credentials="renewed")))
    assert isinstance(steps, tuple)
    assert [(type(step), step.members) for step in steps] == [(RenewCertificates, ("m1", "m2"))]


def test_invalid_new_certificates_are_rolled_back_without_restarts() -> None:
    place = world(3)
    run(place)
    place.expired = {"bad"}
    place.wanted = desired(3, file_set(credentials="bad"))
    started = {name: machine.since for name, machine in place.machines.items()}
    with pytest.raises(NotHealthyError, match="was rolled back, and is healthy again"):
        run(place)
    assert {machine.current for machine in place.machines.values()} == {file_set().id}
    assert {name: machine.since for name, machine in place.machines.items()} == started
    assert {machine.current for machine in place.machines.values()} == {file_set().id}


def test_without_quorum_only_certificates_of_running_members_are_changed() -> None:
    seen, _ = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, status=None, entries=None)
    stopped = changed(seen, "m3", unit=UNITS[2], running=None, restart=None)
    renewed = desired(3, file_set(credentials="renewed"))
    for those, names in ((seen, ("m1", "m2", "m3")), (stopped, ("m1", "m2"))):
        steps = plan(those, renewed)
        assert isinstance(steps, tuple)
        assert [(type(step), step.members) for step in steps] == [(RenewCertificates, names)]
    assert "only 0 of 3 members are healthy, which is less than a quorum" in refusal_message(
        seen, desired(3, file_set("faster", credentials="renewed"))
    )


def with_expired(*expired: str) -> Observation:
    seen, _ = confirmed()
    for name in ("m1", "m2", "m3"):
        current = {"settings": file_set().settings, "credentials": file_set().credentials}
        silent = {"status": None, "entries": None, "complaint": f"its {expired[-1]} certificate has expired"}
        seen = changed(seen, name, expired=expired, release=file_set().release, **current, **silent)
    return seen


@pytest.mark.parametrize(("expired", "restarted"), [("peer", False), ("CA", True)])
def test_expired_certificates_are_renewed_before_a_pending_restart(expired: str, restarted: bool) -> None:
    seen, wanted = with_expired(expired), desired(3, file_set("faster", credentials="renewed"))
    [step] = plan(seen, wanted)
    assert (type(step), step.members, step.restarted) == (RenewCertificates, ("m1", "m2", "m3"), restarted)
    renewed = with_only_new_certificates(seen, wanted, step.members)
    assert {member.file_set.id for member in renewed.members} == {file_set(credentials="renewed").id}


def test_expired_certificates_that_the_desired_state_has_too_lead_to_a_renewal_and_to_no_restore() -> None:
    refusal = refusal_message(with_expired("CA"), desired(3, file_set("faster")))
    assert "It renews the certificates" in refusal
    assert "restore" not in refusal
