"""Detects how the kubelet and kubeadm can harm a member adopted on a Kubernetes node. Pure."""

from collections.abc import Iterator

from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.etcd.kubeadm import MANIFESTS
from etcd_cluster.plan.refusals import comma_list
from etcd_cluster.state.adoption.former_etcd import FormerProcess
from etcd_cluster.state.observed import Observation

SAFE_RESET = "kubeadm reset --skip-phases=remove-etcd-member"


def manifest_obstacles(process: FormerProcess) -> Iterator[tuple[str, str, str]]:
    """Yield (task, problem, instruction) if a stray static pod manifest would also start etcd."""
    if process.manifest_copies:
        yield (
            "move_manifest_copies",
            f"the kubelet also starts etcd from {', '.join(process.manifest_copies)}",
            f"move these copies out of {MANIFESTS}, on one host at a time (etcd can restart)",
        )


def reset_warnings(observation: Observation) -> Iterator[str]:
    """Yield a warning for each directory with member data that `kubeadm reset` would empty."""
    for place in sorted({host.reset_directory for host in observation.hosts} - {""}):
        names = comma_list(host.name for host in observation.hosts if host.reset_directory == place)
        lead = (
            f"'kubeadm reset' can delete the data of {names}, because it empties {place}. "
            f"Mount the disk in another place ({manual_page('adoption')}), "
            "or reset these hosts only with this command"
        )
        yield with_commands(lead, SAFE_RESET)
