"""What the kubelet and kubeadm can do to a member that is adopted on one of their nodes. Pure."""

from collections.abc import Iterator

from etcd_cluster.etcd.kubeadm import MANIFESTS
from etcd_cluster.operations.invocation import manual_page
from etcd_cluster.operations.plan.refusals import comma_list
from etcd_cluster.operations.state.adoption.former_etcd import FormerProcess
from etcd_cluster.operations.state.observed import Observation

SAFE_RESET = "kubeadm reset --skip-phases=remove-etcd-member"


def manifest_obstacles(process: FormerProcess) -> Iterator[tuple[str, str, str]]:
    """The task, the problem and the instruction, if the pod does not end with its manifest."""
    if process.manifest_copies:
        yield (
            "move_manifest_copies",
            f"the kubelet also starts etcd from {', '.join(process.manifest_copies)}",
            f"move these copies out of {MANIFESTS}, on one host at a time (etcd can restart)",
        )


def reset_warnings(seen: Observation) -> Iterator[str]:
    """A warning for each directory that has the data of members, and that kubeadm empties."""
    for place in sorted({host.reset_directory for host in seen.hosts} - {""}):
        names = comma_list(host.name for host in seen.hosts if host.reset_directory == place)
        yield (
            f"'kubeadm reset' can delete the data of {names}, because it empties {place}. "
            f"There, run it only as '{SAFE_RESET}', "
            f"or mount the disk in another place ({manual_page('adoption')})"
        )
