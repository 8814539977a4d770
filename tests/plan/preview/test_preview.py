"""The preview of a cluster before a change."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.preview.preview import preview
from tests.helpers.desired_states import desired, file_set
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import BARE, DOWN, changed, unreachable, with_settings


def test_a_healthy_cluster_that_matches_the_configuration_has_nothing_to_change() -> None:
    told = preview(*confirmed())
    assert told.state == "c: 3 of 3 members healthy, leader m1, etcd 3.6.16"
    assert told.steps == "nothing to change"
    assert not told.refusal


def test_a_change_shows_each_member_and_the_effect_on_the_quorum() -> None:
    seen, wanted = confirmed()
    told = preview(seen, with_settings(wanted, "other"))
    assert told.steps == (
        "restart m2, then restart m3, then move leadership from m1 to m2, then restart m1; "
        "one member restarts at a time, and the cluster keeps its quorum (2 of 3)"
    )


def test_a_change_that_pauses_shows_the_waiting_members() -> None:
    seen, wanted = confirmed()
    told = preview(seen, copy_with(with_settings(wanted, "other"), pause_after=1))
    assert told.steps.startswith(
        "restart m2, then pause: m1, m3 wait until pause_after is increased or removed; one member"
    )


def test_a_change_of_the_minor_shows_its_snapshot_and_the_change_of_the_data() -> None:
    seen, wanted = confirmed()
    up = desired(3, file_set(release="3.7.3"))
    told = preview(seen, up).steps
    assert told.startswith("restart m2 with etcd 3.7 after a snapshot, then restart m3, then move")
    assert told.endswith(
        "restart m1, then wait until all data has the version 3.7; one member restarts at a time, and the cluster "
        "keeps its quorum (2 of 3)"
    )
    status = seen["m1"].status
    assert status is not None
    going = changed(seen, "m1", status=copy_with(status, downgrade="3.5.0", storage="3.6.0"))
    assert preview(going, wanted).steps == "cancel the downgrade to etcd 3.5 (the desired version is 3.6)"
    down = copy_with(desired(3, file_set(release="3.5.35")), downgrade="3.5")
    assert preview(seen, down).steps.startswith("save a snapshot and downgrade all data to etcd 3.5, then restart m2")


def test_unhealthy_members_are_marked_and_change_first() -> None:
    seen, wanted = confirmed()
    told = preview(changed(seen, "m3", status=None, entries=None), with_settings(wanted, "other"))
    assert told.state.startswith("c: 2 of 3 members healthy, leader m1, etcd 3.6.16; m3: etcd does not answer clients")
    assert told.steps.startswith("restart m3 (unhealthy), then restart m2, then move leadership")


def test_a_member_that_lost_its_data_is_unhealthy() -> None:
    seen, wanted = confirmed()
    told = preview(changed(seen, "m2", **DOWN, data=False), wanted)
    assert told.state == "c: 2 of 3 members healthy, leader m1, etcd 3.6.16; m2: the data is missing"
    assert told.steps.startswith("remove m2 (its data is missing)")


def test_a_cluster_of_one_is_unavailable_during_a_restart() -> None:
    seen, wanted = confirmed(1)
    told = preview(seen, with_settings(wanted, "other"))
    assert told.steps == "restart m1; the cluster is unavailable while its only member restarts"


def test_a_change_without_quorum_is_refused() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2"):
        seen = changed(seen, name, **DOWN)
    seen = changed(seen, "m3", entries=None)
    told = preview(seen, with_settings(wanted, "other"))
    assert "only 0 of 3 members are healthy, which is less than a quorum" in told.refusal
    assert not told.steps


def test_there_is_no_plan_while_a_host_is_unreachable() -> None:
    seen, wanted = confirmed()
    told = preview(unreachable(seen, "m2"), with_settings(wanted, "other"))
    assert told.blind == "m2: no route to host"
    assert not told.steps
    assert not told.refusal


def test_a_machine_that_pulumi_creates_need_not_answer() -> None:
    seen, wanted = confirmed()
    told = preview(unreachable(seen, "m2"), wanted, recreated={"m2"}, joining={"m2"})
    assert told.steps == "m2 is replaced when its machine is created"
    answering = preview(seen, with_settings(wanted, "other"), recreated={"m2"}, joining={"m2"})
    assert answering.steps.startswith(
        "m2 is replaced when its machine is created, then restart m3, then move leadership from m1 to m2"
    )
    four = desired(4)
    assert preview(seen, four, recreated={"m4"}, joining={"m4"}).steps == "m4 joins when its machine is created"


def test_a_recreated_machine_with_its_data_keeps_its_member() -> None:
    seen, wanted = confirmed()
    told = preview(seen, wanted, recreated={"m2"})
    assert told.steps == "m2 stops, and starts again when its machine is created"


def test_a_member_that_is_rebuilt_on_its_host_leaves_and_joins_again() -> None:
    seen, wanted = confirmed()
    assert preview(seen, wanted, joining={"m2"}).steps == "m2 leaves, and joins again without data"
    bare = preview(changed(seen, "m2", **BARE), wanted, joining={"m2"})
    assert bare.steps.startswith("remove m2 (its data is missing)")
    assert "leaves" not in bare.steps


def test_a_member_is_not_rebuilt_while_another_one_is_down() -> None:
    seen, wanted = confirmed()
    told = preview(changed(seen, "m3", **DOWN), wanted, joining={"m2"})
    assert told.refusal.startswith("m2 cannot leave yet: other members are missing or unhealthy")
    assert "m3: " in told.refusal


def test_a_member_is_rebuilt_while_another_one_joins() -> None:
    seen, _ = confirmed()
    told = preview(changed(seen, "m1"), desired(4), recreated={"m4"}, joining={"m2", "m4"})
    assert told.steps == "m2 leaves, and joins again without data, then m4 joins when its machine is created"


def test_before_the_bootstrap_the_preview_shows_it() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **BARE)
    told = preview(seen, wanted)
    assert told.state == "c: no cluster yet"
    assert told.steps.startswith("bootstrap a new cluster on m1, m2, m3")
    assert (
        preview(unreachable(seen, "m2"), wanted, recreated={"m2"}).steps
        == "bootstrap the cluster when the machines of m2 are created"
    )


def test_a_cluster_is_not_called_missing_if_a_host_was_not_read() -> None:
    seen, wanted = confirmed()
    told = preview(unreachable(unreachable(changed(seen, "m1", **BARE), "m2"), "m3"), wanted)
    assert told.state == "c: no cluster was found, but not every host was read"


def test_a_name_that_goes_to_another_host_leaves_the_previous_one_first() -> None:
    seen, wanted = confirmed()
    elsewhere = copy_with(wanted.target("m2"), address="192.0.2.9")
    moved = copy_with(wanted, members=(wanted.target("m1"), elsewhere, wanted.target("m3")))
    told = preview(changed(seen, "m2", **BARE), moved, joining={"m2"})
    assert told.steps.startswith(
        "m2 leaves its previous host, then update the firewall on m1, m2, m3 (its rules or /etc/hosts do not match the "
        "configuration), then add m2"
    )
    assert "remove" not in told.steps


def test_a_stopped_member_does_not_keep_a_new_vm_from_joining() -> None:
    seen, _ = confirmed()
    stopped = changed(seen, "m3", **DOWN)
    told = preview(stopped, desired(4), recreated={"m4"}, joining={"m4"})
    assert "start m3 (not running)" in told.steps
    assert "m4 joins when its machine is created" in told.steps


def test_a_new_member_joins_after_other_machines_were_recreated() -> None:
    seen, _ = confirmed()
    told = preview(unreachable(seen, "m3"), desired(4), recreated={"m3", "m4"}, joining={"m3", "m4"})
    assert told.steps == "m3 is replaced when its machine is created, then m4 joins when its machine is created"


def test_reinstalled_hosts_of_a_cluster_that_existed_are_not_called_new() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **BARE)
    told = preview(seen, copy_with(wanted, known_cluster="c1"))
    assert told.state == "c: no host has data of the cluster"
