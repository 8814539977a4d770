"""A new stack on the hosts of a lost one."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.state.backups.reports import HostBackups
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed


def test_the_password_of_the_backups_is_set_before_the_previous_cluster_stops() -> None:
    seen, wanted = confirmed()
    new_stack = copy_with(wanted, token_prefix="other", known_cluster="")
    assert "backup.password" not in str(plan(seen, new_stack))
    refusal = plan(changed(seen, "m2", backups=HostBackups(every=60)), new_stack)
    assert str(refusal.fix[-1]).startswith("If you have no copy:\n  1. Set backup.password")


def test_a_member_that_is_left_out_is_added_or_switched_off() -> None:
    seen, wanted = confirmed()
    new_stack = copy_with(wanted, token_prefix="other", known_cluster="")
    *_, add, without = plan(changed(seen, "m2", peers=("m1", "m2", "m3", "m4")), new_stack).fix
    assert str(add).startswith("If you have no copy, add m4 to the configuration, then run 'pulumi up'.")
    assert str(without).startswith("If you have no copy and cannot add m4:\n  1. Keep the host of m4 switched off")


def test_members_that_only_have_other_names_are_not_left_out() -> None:
    seen, wanted = confirmed()
    new_stack = copy_with(wanted, token_prefix="other", known_cluster="")
    assert plan(changed(seen, "m2", peers=("a", "b", "c")), new_stack) == plan(seen, new_stack)
