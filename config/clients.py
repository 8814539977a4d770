"""The configuration of clients: each one gets a certificate, and `pulumi up` can deliver it."""

from typing import Literal

from pydantic import Field

from etcd_cluster.config.accounts import ClientAccess, ClientPassword
from etcd_cluster.etcd.model import Strict


class ClientConfig(Strict):
    """A client of etcd."""

    kind: Literal["plain", "kubeadm"] = Field(
        default="plain",
        description="`kubeadm`: the API servers of control plane nodes that kubeadm has set up, "
        "or will set up ([kubernetes.md](kubernetes.md)). `plain`: any other program.",
    )
    access: ClientAccess | None = Field(
        default=None,
        description="The rights of the client: `all`, or prefixes to `read` and `write`. "
        "Required with `authentication: true`, and without effect otherwise "
        "([access.md](access.md)).",
    )
    gateway: bool = Field(
        default=False,
        description="`true` for a client that speaks JSON over HTTP, such as Patroni. "
        "It gets a password, and a certificate without a common name. "
        "The first such client turns etcd's gRPC gateway on, "
        "which restarts the members, one at a time.",
    )
    password: ClientPassword | None = Field(
        default=None,
        description="The password of a client of the gateway. If not set, the stack creates one. "
        "Set it as a secret: "
        "`pulumi config set --secret --path 'etcd-cluster:clients.NAME.password'`.",
    )
