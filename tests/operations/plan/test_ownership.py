"""A new stack on the hosts of a lost one."""

from etcd_cluster.operations.plan.planner import plan
from etcd_cluster.operations.state.backups import HostBackups
from tests.operations.drawn import confirmed
from tests.operations.plan.test_planner import changed


def test_the_password_of_the_backups_is_set_before_the_former_cluster_stops() -> None:
    seen, wanted = confirmed()
    new_stack = wanted.model_copy(update={"token_prefix": "other", "known_cluster": ""})
    assert "backup.password" not in str(plan(seen, new_stack))
    refusal = plan(changed(seen, "m2", backups=HostBackups(every=60)), new_stack)
    assert str(refusal.fix[-1]).startswith("If you have no copy, set backup.password")
