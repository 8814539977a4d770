"""The fix for a `free-space` whose snapshot does not fit on the disk. Pure."""

from etcd_cluster.advice.actions import ByHand, OnHost
from etcd_cluster.advice.fixes import Action, Fix, fix_option
from etcd_cluster.common.units import size_text
from etcd_cluster.etcd import paths
from etcd_cluster.plan.rollout.rollout import restart_order
from etcd_cluster.state.alarms import cluster_alarms
from etcd_cluster.state.observed import Observation


def without_snapshot_fix(observation: Observation) -> Fix:
    """Return a fix that compacts and defragments the databases without saving a snapshot first.

    Return () if a host is unreachable, because the defrag script on the hosts refuses to run while
    a member is down. That script does not check the free disk space, and etcd can crash on a full
    disk. The fix therefore asks the administrator to compare the sizes first.
    """
    if observation.unreachable:
        return ()
    names = restart_order(observation, observation.reached, ())
    first = (names[0],)
    room = size_text(min(host.disk_free for host in observation.hosts) // 2)
    # All members have the same data, but only the one that got the request updates this value.
    text = f"check that the smallest IN USE is below {room}. If it is not, free up space first"
    actions: list[Action] = [
        OnHost(members=first, command=f"{paths.CHECK}/compact && {paths.CHECK}/status"),
        ByHand(task="compare_size_in_use", text=text),
        *(OnHost(members=(name,), command=f"{paths.CHECK}/defrag") for name in names),
    ]
    if cluster_alarms(observation):
        actions.append(OnHost(members=first, command=f"{paths.ETCDCTL} alarm disarm"))
    return (fix_option(*actions, when="you need no snapshot of the previous values of keys"),)
