"""The configuration of clients: each one gets a certificate, and `pulumi up` can deliver it."""

from typing import Literal

from pydantic import Field

from etcd_cluster.etcd.model import Strict


class ClientConfig(Strict):
    """A client of etcd."""

    kind: Literal["plain", "kubeadm"] = Field(
        default="plain",
        description="`kubeadm`: the API servers of control plane nodes that kubeadm has set up, "
        "or will set up ([kubernetes.md](kubernetes.md)). `plain`: any other program.",
    )
