"""A host on which the SSH login works is never treated as lost."""

import pytest

from etcd_cluster.advice.actions import ByHand, RaiseKey, ReplaceHosts
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.state.observed import Observation, Unreachable
from tests.helpers.observations import confirmed


def without(seen: Observation, slow: tuple[str, ...], silent: tuple[str, ...] = ()) -> Observation:
    away = [Unreachable(name=name, reason="late", has_login=name in slow) for name in (*slow, *silent)]
    hosts = tuple(host for host in seen.hosts if host.name not in {*slow, *silent})
    return copy_with(seen, hosts=hosts, unreachable=tuple(away))


@pytest.mark.parametrize(("slow", "silent"), [(("m3",), ()), (("m1", "m2", "m3"), ()), (("m1",), ("m2", "m3"))])
def test_the_advice_is_to_remove_the_delay_or_to_wait_longer(slow, silent) -> None:
    seen, wanted = confirmed()
    fix = plan(without(seen, slow, silent), wanted).fix
    actions = [action for option in fix for action in option.actions]
    assert [action.members for action in fix[0].actions if isinstance(action, ByHand)] == [slow]
    assert RaiseKey(key=("limits", "observe"), value=f"{3 * wanted.limits.observe:.0f}s") in actions
    assert not any(option.loses_data for option in fix)
    assert not any(set(slow) & set(action.members) for action in actions if isinstance(action, ReplaceHosts))
