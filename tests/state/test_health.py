"""The health check of a whole cluster."""

import asyncio

import pytest

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe import wait
from etcd_cluster.state.health import disagreements, health_issues
from etcd_cluster.state.observed import Observation, ServedCertificate
from tests.helpers.generated_observations import confirmed
from tests.helpers.symptoms import with_status
from tests.helpers.world import world


def with_served(seen: Observation, name: str, *served: ServedCertificate) -> Observation:
    fresh = copy_with(seen[name], served=served)
    return Observation(hosts=tuple(fresh if host.name == name else host for host in seen.hosts))


def test_members_that_agree_and_are_up_to_date_have_no_health_issues() -> None:
    seen, wanted = confirmed()
    assert health_issues(seen, wanted) == ()
    assert disagreements(seen, seen, wanted) == ()


def test_an_older_term_is_a_health_issue() -> None:
    seen, wanted = confirmed()
    [issue] = disagreements(with_status(seen, "m3", term=1), None, wanted)
    assert issue.headline == (
        "m3: etcd reports leader 1 in term 1; other members report another leader or a later term"
    )


def test_two_leaders_in_one_term_are_a_health_issue_of_all_members() -> None:
    seen, wanted = confirmed()
    issues = disagreements(with_status(seen, "m3", leader="3"), None, wanted)
    assert [issue.member for issue in issues] == ["m1", "m2", "m3"]


def test_a_member_is_behind_if_it_has_not_applied_entries_of_the_last_check() -> None:
    before, wanted = confirmed()
    seen = with_status(before, "m2", applied=5)
    assert disagreements(seen, None, wanted) == ()
    [issue] = disagreements(seen, before, wanted)
    assert issue.headline == "m2: etcd has applied log entry 5, but entry 9 was committed before"


def test_entries_written_after_the_last_check_do_not_count() -> None:
    before, wanted = confirmed()
    assert disagreements(with_status(before, "m1", index=900, applied=900), before, wanted) == ()


EXPIRED = ServedCertificate(port="peer", serial="0A", wanted="0A", complaint="certificate has expired")


@pytest.mark.parametrize(
    ("served", "message", "final"),
    [
        (EXPIRED, "the certificate on the peer port is not valid: certificate has expired", True),
        (
            ServedCertificate(port="client", serial="0A", wanted="0B"),
            "the client port serves the certificate with serial 0A; it must serve the certificate with serial 0B",
            True,
        ),
        (
            ServedCertificate(port="client", serial="", wanted="0B"),
            "the client port serves no certificate; it must serve the certificate with serial 0B",
            False,
        ),
    ],
)
def test_a_wrong_certificate_of_a_healthy_member_is_a_health_issue(
    served: ServedCertificate, message: str, *, final: bool
) -> None:
    seen, wanted = confirmed()
    fine = ServedCertificate(port="client", serial="0B", wanted="0B")
    [issue] = health_issues(with_served(seen, "m2", fine, served), wanted)
    assert issue.headline.startswith(f"m2: {message}")
    assert issue.final == final
    assert health_issues(with_served(seen, "m2", fine), wanted) == ()


def test_a_member_that_does_not_answer_has_no_issue_with_its_certificate() -> None:
    seen, wanted = confirmed()
    seen = with_served(seen, "m2", ServedCertificate(port="client", serial="", wanted="0B"))
    mute = copy_with(seen["m2"], status=None, complaint="context deadline exceeded")
    hosts = tuple(mute if host.name == "m2" else host for host in seen.hosts)
    [issue] = health_issues(Observation(hosts=hosts), wanted)
    assert "does not answer clients" in issue.headline


def test_an_expired_certificate_ends_the_wait_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    healthy, wanted = confirmed()
    place = world(3)

    async def look(*_: object) -> Observation:
        return with_served(healthy, "m2", EXPIRED)

    monkeypatch.setattr(wait, "observe", look)
    with pytest.raises(NotHealthyError, match="m2 cannot become healthy without a repair"):
        asyncio.run(wait.wait_healthy(wanted, place, "step"))
    assert place.clock() == 0


def test_a_health_check_that_takes_too_long_names_the_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    healthy, wanted = confirmed()

    async def look(*_: object) -> Observation:
        return with_status(healthy, "m2", term=1)

    monkeypatch.setattr(wait, "observe", look)
    with pytest.raises(NotHealthyError, match=r"not all members became healthy within limits\.step, 6 s"):
        asyncio.run(wait.wait_healthy(wanted, world(3), "step"))


def test_a_health_check_waits_until_the_last_member_is_up_to_date(monkeypatch: pytest.MonkeyPatch) -> None:
    healthy, wanted = confirmed()
    late = with_status(healthy, "m2", applied=5)
    looks = [late, late, late, healthy, healthy, healthy, healthy]

    async def look(*_: object) -> Observation:
        return looks.pop(0)

    monkeypatch.setattr(wait, "observe", look)
    assert asyncio.run(wait.wait_healthy(wanted, world(3), "step")) == healthy
    assert len(looks) <= 2
