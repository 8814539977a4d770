"""The command that helps if a majority of the members is lost for good. Pure."""

from etcd_cluster.operations.invocation import command_line
from etcd_cluster.operations.plan.refusals import RECOVERY, listed
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation


def advice(seen: Observation, desired: Desired) -> str:
    """The advice, with the command at its end; empty if the cluster has quorum or never existed.

    The first advice is always to bring a majority of the members back: only this loses nothing.
    """
    alive = desired.known_cluster or any(host.touched for host in seen.hosts)
    if seen.entries is not None or not alive:
        return ""
    if not seen.hosts:
        return f"If all hosts are lost for good, {RECOVERY} shows how to create the cluster again from a backup."
    applied = {host.name: host.status.applied if host.status else 0 for host in seen.hosts if host.data}
    newest = max(sorted(applied), key=lambda name: applied[name], default="")
    source = newest or ("latest" if seen.backups else "FILE")
    lost = f"--lost {','.join(sorted(seen.why_unreachable))} " if seen.unreachable else ""
    size = len(desired.members)
    majority = (
        f"a majority of the members ({size // 2 + 1} of {size})"
        if size > 1
        else f"the data of {listed(target.name for target in desired.members)}"
    )
    data = f"with the data of {newest}" if newest else "from a snapshot"
    keep = f" Do not restart etcd on {newest} before that." if applied.get(newest) else ""
    return (
        f"First try to bring {majority} back: this loses nothing. If that is impossible, the cluster can continue "
        f"{data}.{keep} This command shows what will be lost, and asks before it changes anything:\n  "
        f"{command_line(f'restore --from {source} {lost}', desired.stack)}"
    )
