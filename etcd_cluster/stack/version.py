"""Guards a stack against older versions of etcd-cluster, using a version in its outputs."""

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.etcd.versions import version_numbers
from etcd_cluster.version import VERSION

OUTPUT = "etcd_cluster_version"


def version_refusal(stack: str, previous: str) -> RefusalError | None:
    """Return a refusal if a newer etcd-cluster version, `previous`, last changed the stack."""
    if version_numbers(previous) <= version_numbers(VERSION):
        return None
    return RefusalError(
        f"etcd-cluster {previous} has changed the stack {stack}. "
        f"This is the earlier version {VERSION}, which may not understand the state of the stack. "
        "Nothing was changed.",
        fix_option(
            ByHand(task="update_program", text=f"install etcd-cluster {previous} or later"), AGAIN
        ),
    )
