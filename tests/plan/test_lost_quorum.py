"""A cluster without quorum: every command names the one that helps."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, Unreachable
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import BARE, DOWN, alone, changed, refusal_message

MUTE = {"entries": None}


def printed(seen: Observation, desired: Desired) -> str:
    [restore] = restore_options(seen, desired)
    assert restore.loses_data
    return str(restore)


def test_the_command_names_the_member_that_is_left_and_the_lost_ones() -> None:
    _, desired = confirmed()
    text = printed(alone(), desired)
    assert "\n       etcd-cluster restore --from m1 --lost m2,m3 --stack s\n" in text
    assert text.startswith(
        "If it is impossible to bring a majority of the members (2 of 3) back:\n"
        "  1. Keep the hosts of m2, m3 switched off until a reinstallation.\n"
    )
    assert "Do not restart etcd on m1 before that." in text
    assert refusal_message(alone(), desired).endswith(text)


def test_a_preview_that_cannot_plan_names_the_command_too() -> None:
    _, desired = confirmed()
    found = preview(alone(), desired)
    assert found.blind == "m2, m3: no route to host"
    bring_back = "Make the hosts of m2, m3 reachable, then run the command again."
    check = "This command shows each stage of the connection:\n  ssh -v root@192.0.2.2 true"
    assert found.advice == f"{bring_back}\n{check}\n{printed(alone(), desired)}"


def test_the_data_come_from_the_member_that_has_applied_the_most() -> None:
    seen, desired = confirmed()
    for name, applied in (("m1", 7), ("m2", 9), ("m3", 8)):
        status = seen[name].status
        assert status
        seen = changed(seen, name, **MUTE, status=copy_with(status, applied=applied))
    assert "restore --from m2 --stack s" in printed(seen, desired)


def test_without_any_data_the_command_asks_for_a_snapshot() -> None:
    seen, desired = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = changed(seen, name, **BARE)
    known = copy_with(desired, known_cluster="c1")
    assert "restore --from FILE --stack s" in printed(seen, known)
    assert not restore_options(seen, desired), "there never was a cluster"


def test_a_cluster_with_quorum_needs_no_advice() -> None:
    seen, desired = confirmed()
    assert not restore_options(changed(seen, "m3", **DOWN), desired)


def test_a_stopped_majority_beside_a_lost_host_is_started_before_any_restore() -> None:
    seen, desired = confirmed()
    stopped = changed(changed(seen, "m2", **DOWN), "m3", **DOWN)
    lost = Observation(hosts=stopped.hosts[1:], unreachable=(Unreachable(name="m1", reason="no route to host"),))
    found = preview(lost, desired)
    assert [one.actions[0].action for one in found.fix] == ["bring_back", "repair", "switch_off"]
    assert found.fix[-1].actions[-1].arguments[0] == "restore"
    assert "2. On m3, run as root:\n       systemctl start --no-block etcd\n" in found.advice
