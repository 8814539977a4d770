"""The text of every refused change of the release (UPDATE_GOLDEN=1 rewrites them)."""

from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import Refusal, RemoveMember
from etcd_cluster.state.observed import Observation
from tests.helpers.desired_states import desired, file_set
from tests.helpers.generated_observations import confirmed
from tests.helpers.golden import agrees_with
from tests.helpers.observations import DOWN, changed

GOLDEN = Path(__file__).parent / "golden" / "releases"


def running(*releases: str, down: str = "") -> Observation:
    """A cluster whose members run these releases. The member `down` does not run."""
    seen, _ = confirmed()
    for name, release in zip(("m1", "m2", "m3"), releases, strict=True):
        status = seen[name].status
        assert status is not None
        told = {"version": release, "storage": "" if release < "3.6" else f"{release[:3]}.0"}
        had = file_set(release=release)
        ran = {"current": had.id, "last_good": had.id, "running": had.id, "restart": had.restart}
        seen = changed(seen, name, status=copy_with(status, **told), release=f"{release}-0123abcd", **ran)
    return changed(seen, down, **DOWN) if down else seen


def full(seen: Observation) -> Observation:
    """The same cluster, with little space for a snapshot on the host of the leader, m1."""
    status = seen["m1"].status
    assert status is not None
    return changed(seen, "m1", status=copy_with(status, db_size=800 << 20), snapshot_room=850 << 20)


CASES: dict[str, tuple[Observation, str, str]] = {  # running releases, desired release, `release.downgrade`
    "3.6-left-out-upwards": (running("3.5.35", "3.5.35", "3.5.35"), "3.7.3", ""),
    "3.6-left-out-downwards": (running("3.7.3", "3.7.3", "3.7.3"), "3.5.35", "3.5"),
    "two-minors-on-the-way": (running("3.7.3", "3.6.16", "3.6.16"), "3.5.35", ""),
    "3.5-below-the-floor-of-3.6": (running("3.5.35", "3.5.31", "3.5.35"), "3.6.16", ""),
    "3.6-below-the-floor-of-3.7": (running("3.6.16", "3.6.16", "3.6.10"), "3.7.3", ""),
    "upwards-with-an-unhealthy-member": (running("3.6.16", "3.6.16", "3.6.16", down="m2"), "3.7.3", ""),
    "back-to-3.6-not-asked-for": (running("3.7.3", "3.7.3", "3.7.3"), "3.6.16", ""),
    "back-to-3.5-not-asked-for": (running("3.6.16", "3.6.16", "3.6.16"), "3.5.35", ""),
    "back-with-an-unhealthy-member": (running("3.7.3", "3.7.3", "3.7.3", down="m2"), "3.6.16", "3.6"),
    "no-space-for-a-snapshot": (full(running("3.6.16", "3.6.16", "3.6.16")), "3.7.3", ""),
    "no-space-for-a-snapshot-before-a-downgrade": (full(running("3.7.3", "3.7.3", "3.7.3")), "3.6.16", "3.6"),
}


@pytest.mark.parametrize("case", sorted(CASES))
def test_a_refused_change_of_the_release_prints_its_golden_file(case: str) -> None:
    seen, wanted, asked = CASES[case]
    told = plan(seen, copy_with(desired(3, file_set(release=wanted)), downgrade=asked))
    assert isinstance(told, Refusal)
    assert agrees_with(GOLDEN / f"{case}.txt", told.message + "\n")


def test_only_a_change_of_the_minor_version_needs_space_for_a_snapshot() -> None:
    for releases, wanted in ((("3.6.14", "3.6.14", "3.6.14"), "3.6.16"), (("3.6.16", "3.7.3", "3.6.16"), "3.7.3")):
        steps = plan(full(running(*releases)), desired(3, file_set(release=wanted)))
        assert isinstance(steps, tuple), steps


def test_members_that_leave_do_not_block_another_release_and_are_removed_first() -> None:
    seen, _ = confirmed(5)
    steps = plan(Observation(hosts=seen.hosts[:3]), desired(3, file_set(release="3.7.3")))
    assert isinstance(steps, tuple), steps
    assert [(type(step), step.members) for step in steps] == [(RemoveMember, ("m4",)), (RemoveMember, ("m5",))]


def test_every_golden_file_has_a_case() -> None:
    assert {path.stem for path in GOLDEN.iterdir()} == set(CASES)
