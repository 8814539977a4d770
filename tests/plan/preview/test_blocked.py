"""Preview refuses changes that `pulumi up` makes before the plan."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, Unreachable
from tests.helpers.desired_states import desired, file_set
from tests.helpers.generated_observations import UNITS, confirmed
from tests.helpers.observations import DOWN, changed, unreachable
from tests.helpers.wrapping import one_line


def test_members_and_minor_version_do_not_change_together() -> None:
    seen, _ = confirmed()
    up = file_set(release="3.7.3")
    for size, recreated, joining in (
        (3, {"m1", "m2", "m3"}, {"m1", "m2", "m3"}),
        (3, set(), {"m2"}),
        (4, {"m4"}, {"m4"}),
    ):
        told = preview(seen, desired(size, up), recreated, joining)
        assert f"{min(joining)} cannot join with etcd 3.7.3, because the other members run 3.6" in told.refusal
        assert f"If {min(joining)} can wait until all members run 3.7.3, restore" in told.refusal
    assert not preview(seen, desired(3, up), recreated={"m2"}).refusal


def edited(wanted: Desired, name: str, /, **changes: str) -> Desired:
    members = [copy_with(target, **changes) if target.name == name else target for target in wanted.members]
    return copy_with(wanted, members=tuple(members))


def test_a_recreated_machine_with_its_data_keeps_its_address() -> None:
    seen, wanted = confirmed()
    elsewhere = edited(wanted, "m2", address="192.0.2.9")
    told = preview(unreachable(seen, "m2"), elsewhere, recreated={"m2"})
    assert "the cluster has m2 at https://192.0.2.2:2380, but the configuration has another address" in told.refusal
    assert not preview(unreachable(seen, "m2"), elsewhere, recreated={"m2"}, joining={"m2"}).refusal


def test_a_new_machine_does_not_get_the_address_of_a_renamed_member() -> None:
    seen, wanted = confirmed()
    seen = copy_with(seen, hosts=(seen["m1"], seen["m3"]))
    told = preview(seen, edited(wanted, "m2", name="n2"), recreated={"n2"}, joining={"n2"})
    restore = "Restore the previous `members` in the configuration"
    assert f"m2 is n2 in the configuration.\n{restore}" in told.refusal


def test_a_machine_is_not_replaced_while_the_cluster_needs_its_member() -> None:
    seen, wanted = confirmed()
    crashing = changed(seen, "m2", status=None, entries=None, unit=UNITS[1])
    assert preview(crashing, wanted, recreated={"m2"}).steps.startswith("m2 stops, and starts again")
    told = preview(crashing, wanted, recreated={"m1", "m2", "m3"})
    assert told.refusal.startswith("m1 cannot be stopped: 1 of the other members are healthy")
    assert not preview(seen, wanted, recreated={"m1", "m2", "m3"}).refusal
    assert not preview(*confirmed(2), recreated={"m1", "m2"}).refusal
    seen, wanted = confirmed(5)
    assert not preview(unreachable(changed(seen, "m3", **DOWN), "m2"), wanted, recreated={"m2", "m3"}).refusal


def test_a_machine_is_replaced_if_a_member_that_an_interrupted_run_removed_joins_before() -> None:
    members = tuple(copy_with(target, data_volume=True) for target in desired(3).members)
    wanted = copy_with(desired(3), members=members)
    for out, refused in (("m1", False), ("m3", True)):
        seen, _ = confirmed(3)
        there = [host for host in seen.hosts if host.name != out]
        listed = tuple(entry for entry in seen.entries or () if entry.name != out)
        left = Observation(
            hosts=tuple(copy_with(host, entries=listed) for host in there),
            unreachable=(Unreachable(name=out, reason="its machine is gone"),),
        )
        told = preview(left, wanted, recreated={"m1", "m2", "m3"}, joining={out})
        assert bool(told.refusal) is refused, told
        new = copy_with(left, unreachable=())  # `pulumi up` does not wait for it
        assert preview(new, wanted, recreated={"m1", "m2", "m3"}, joining={out}).refusal


def test_no_member_joins_if_the_healthy_ones_are_no_majority_of_the_larger_cluster() -> None:
    for size, refused in ((3, True), (5, False)):
        seen, _ = confirmed(size)
        one = f"m{size + 1}"
        told = preview(changed(seen, "m3", entries=None), desired(size + 1), recreated={one}, joining={one})
        assert bool(told.refusal) is refused, told


def test_deleted_machines_are_recreated_for_a_cluster_that_lost_its_quorum_with_them() -> None:
    seen, wanted = confirmed()
    alone = changed(seen, "m1", status=None, entries=None, unit=UNITS[1])
    lost = Observation(
        hosts=alone.hosts[:1], unreachable=tuple(Unreachable(name=name, reason="gone") for name in ("m2", "m3"))
    )
    told = preview(lost, copy_with(wanted, known_cluster="c1"), recreated={"m2", "m3"})
    assert told.steps.startswith("m2 stops, and starts again when its machine is created, then m3 stops"), told


def test_a_healthy_member_does_not_leave_if_its_disk_has_no_room_for_another_copy() -> None:
    seen, wanted = confirmed()
    full = changed(seen, "m2", disk_size=1 << 33, disk_free=1 << 20, archives=("/opt/etcd/data/left-1Z",))
    refusal = one_line(preview(full, wanted, recreated={"m2"}, joining={"m2"}).refusal)
    assert "m2 cannot leave and join again" in refusal
    assert "rm -r /opt/etcd/data/left-1Z" in refusal
    assert not preview(full, wanted, recreated={"m2"}).refusal
    assert not preview(changed(full, "m2", disk_free=1 << 32), wanted, recreated={"m2"}, joining={"m2"}).refusal
