"""A member that loses its data halfway through a change of all VMs blocks the change and its revert."""

import pytest

from etcd_cluster.advice.actions import UP, rebuild_action
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.members.stop import healthy_client_urls, refuse_stop
from etcd_cluster.plan.planner import plan_early_leave
from tests.helpers.desired_states import desired
from tests.helpers.generated_observations import confirmed


@pytest.mark.parametrize("has_data", [False, True])
@pytest.mark.parametrize("is_vm", [False, True])
def test_the_first_option_rebuilds_only_a_vm_without_data(is_vm: bool, has_data: bool) -> None:
    healthy, wanted = confirmed()[0], desired(3)
    wanted = copy_with(wanted, members=tuple(copy_with(one, data_volume=is_vm) for one in wanted.members))
    observation = healthy.with_hosts(copy_with(healthy["m3"], data=has_data, status=None, entries=None))
    stop = refuse_stop("m2", observation, wanted, healthy_client_urls(observation, wanted))
    for refusal in (stop, plan_early_leave(observation, wanted, "m2")):
        assert (refusal.fix[0].actions == (rebuild_action("m3"), UP)) == (is_vm and not has_data)
