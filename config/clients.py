"""The configuration of clients: each one gets a certificate, and `pulumi up` can deliver it."""

from typing import Annotated, Any, Literal

from pydantic import Field

from etcd_cluster.config.accounts import ClientAccess, ClientPassword
from etcd_cluster.config.adoption import ClusterId
from etcd_cluster.config.client_hosts import (
    ClientDirectory,
    ClientHostConfig,
    ClientHostName,
    Owner,
    ShellCommand,
)
from etcd_cluster.etcd import kubeadm
from etcd_cluster.etcd.effects import Effect
from etcd_cluster.etcd.model import Strict
from etcd_cluster.etcd.quantities import Seconds

# After crashes, the kubelet waits up to five minutes before it starts an API server again.
TIMEOUTS = {"plain": 60.0, "kubeadm": 360.0}


class ClientConfig(Strict):
    """A client of etcd."""

    kind: Annotated[Literal["plain", "kubeadm"], Effect.LIVE] = Field(
        default="plain",
        description="`kubeadm`: the API servers of control plane nodes that kubeadm has set up, "
        "or will set up ([kubernetes.md](kubernetes.md)). `plain`: any other program.",
    )
    access: Annotated[ClientAccess | None, Effect.LIVE] = Field(
        default=None,
        description="The rights of the client: `all`, or prefixes to `read` and `write`. "
        "Required with `authentication: true`, and without effect otherwise "
        "([access.md](access.md)).",
    )
    gateway: Annotated[bool, Effect.RESTART] = Field(
        default=False,
        description="`true` for a client that speaks JSON over HTTP, such as Patroni. "
        "It gets a password, and a certificate without a common name. "
        "The first such client turns etcd's gRPC gateway on, "
        "which restarts the members, one at a time.",
    )
    password: Annotated[ClientPassword | None, Effect.LIVE] = Field(
        default=None,
        description="The password of a client of the gateway. If not set, the stack creates one. "
        "Set it as a secret: "
        "`pulumi config set --secret --path 'etcd-cluster:clients.NAME.password'`.",
    )
    hosts: Annotated[dict[ClientHostName, ClientHostConfig], Effect.LIVE] = Field(
        default={},
        description="The hosts of the client, by name. `pulumi up` keeps its certificate, key, "
        "authorities and endpoints current there, on one host at a time "
        "([clients.md](clients.md)).",
    )
    update_kubeadm_config: Annotated[bool, Effect.LIVE] = Field(
        default=False,
        description="For the kind `kubeadm`: `true` lets `pulumi up` and `restore` keep the part "
        "`etcd` of the ConfigMap `kubeadm-config` current. Otherwise, they print the lines to "
        "write ([kubernetes.md](kubernetes.md#the-configmap-kubeadm-config)).",
    )
    directory: Annotated[ClientDirectory | None, Effect.LIVE] = Field(
        default=None,
        description="The directory on each host that gets ca.crt, client.crt, client.key and "
        "endpoints. Required for the kind `plain` with `hosts`.",
        examples=["/etc/patroni/etcd"],
    )
    owner: Annotated[Owner | None, Effect.LIVE] = Field(
        default=None,
        description="The owner of these files. Only this user can read the key. "
        "If not set, root is the owner.",
        examples=["postgres"],
    )
    reload: Annotated[ShellCommand | None, Effect.RUNS] = Field(
        default=None,
        description="A command that root runs in `directory` after a file has changed.",
        examples=["systemctl reload-or-restart patroni"],
    )
    check: Annotated[ShellCommand | None, Effect.RUNS] = Field(
        default=None,
        description="A command that root repeats after `reload`, until it succeeds. "
        "If it does not, the previous files come back, and no other host is changed.",
        examples=["patronictl -c /etc/patroni list"],
    )
    timeout: Annotated[Seconds | None, Effect.RUNS] = Field(
        default=None,
        description="Time for `reload`, and again for `check`; or until a restarted API server is "
        "ready. If not set, it is 1m, and 6m for the kind `kubeadm`.",
        examples=["5m"],
    )
    switch_to: Annotated[ClusterId | None, Effect.LIVE] = Field(
        default=None,
        description="The ID of this cluster, to switch hosts that use another etcd now. "
        "Without it, they are not changed, and `pulumi up` prints the line.",
        examples=["cdf818194e3a8c32"],
    )

    @property
    def on_hosts(self) -> dict[str, Any]:
        """The values that are the same on all hosts, with their defaults."""
        return {
            "kind": self.kind,
            "directory": self.directory or kubeadm.PKI,
            "owner": self.owner or "root",
            "reload": self.reload or "",
            "check": self.check or "",
            "timeout": self.timeout or TIMEOUTS[self.kind],
            "switch_to": self.switch_to or "",
        }
