"""The version of this program that changed a stack last. The stack has it among its outputs."""

from etcd_cluster.etcd.versions import version_numbers
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.state.fixes import AGAIN, ByHand, way
from etcd_cluster.version import VERSION

OUTPUT = "etcd_cluster_version"


def version_refusal(stack: str, previous: str) -> RefusalError | None:
    """Why this version may not change the stack, which `previous` has changed; None if it may."""
    if version_numbers(previous) <= version_numbers(VERSION):
        return None
    return RefusalError(
        f"etcd-cluster {previous} has changed the stack {stack}. "
        f"This is the earlier version {VERSION}, which may not understand the state of the stack. "
        "Nothing was changed.",
        way(
            ByHand(task="update_program", words=f"install etcd-cluster {previous} or later"), AGAIN
        ),
    )
