"""Schema for clients. Each gets a certificate, which `pulumi up` can install on its hosts."""

from typing import Annotated, Any, Literal

from pydantic import Field

from etcd_cluster.common.config_model import EmptyIsNotUnset, Strict
from etcd_cluster.common.quantities import Seconds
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

# After crashes, the kubelet waits up to five minutes before it starts an API server again.
TIMEOUTS = {"plain": 60.0, "kubeadm": 360.0}


class ClientConfig(Strict):
    """A client of etcd."""

    kind: Annotated[Literal["plain", "kubeadm"], Effect.LIVE] = Field(
        default="plain",
        description="`kubeadm`: the API servers on control plane nodes that kubeadm has set up or "
        "will set up ([kubernetes.md](kubernetes.md)). `plain`: any other client.",
    )
    access: Annotated[ClientAccess | None, Effect.LIVE, EmptyIsNotUnset()] = Field(
        default=None,
        description="The permissions of the client: `all`, or prefixes to `read` and `write`. "
        "If not set, it is `all` ([access.md](access.md)). Taking away the permission to read "
        "restarts the members.",
    )
    gateway: Annotated[bool, Effect.RESTART] = Field(
        default=False,
        description="`true` for a client that uses JSON over HTTP, such as Patroni. It gets a "
        "password and a certificate without a common name. Adding the first such client enables "
        "etcd's gRPC gateway, which restarts the members one at a time.",
    )
    password: Annotated[ClientPassword | None, Effect.LIVE] = Field(
        default=None,
        description="The password of a gateway client. If not set, the stack generates one. Set "
        "it as a secret: "
        "`pulumi config set --secret --path 'etcd-cluster:clients.NAME.password'`. Changing it "
        "restarts the members.",
    )
    hosts: Annotated[dict[ClientHostName, ClientHostConfig], Effect.LIVE] = Field(
        default={},
        description="The hosts of the client, by name. `pulumi up` keeps the client's "
        "certificate, private key, CA certificates and endpoints up to date there, one host at a "
        "time ([clients.md](clients.md)).",
    )
    update_kubeadm_config: Annotated[bool, Effect.LIVE] = Field(
        default=False,
        description="For the kind `kubeadm`: if `true`, `pulumi up` and `restore` keep the `etcd` "
        "section of the ConfigMap `kubeadm-config` up to date. Otherwise, they print the lines "
        "for you to write ([kubernetes.md](kubernetes.md#the-configmap-kubeadm-config)).",
    )
    directory: Annotated[ClientDirectory | None, Effect.LIVE] = Field(
        default=None,
        description="The directory on each host in which ca.crt, client.crt, client.key and "
        "endpoints are installed. Required for a `plain` client with `hosts`.",
        examples=["/etc/patroni/etcd"],
    )
    owner: Annotated[Owner | None, Effect.LIVE] = Field(
        default=None,
        description="The owner of the files in `directory`. Only this user can read the private "
        "key. If not set, root is the owner.",
        examples=["postgres"],
    )
    reload: Annotated[ShellCommand | None, Effect.RUNS] = Field(
        default=None,
        description="A command that runs as root in `directory` after a file has changed.",
        examples=["systemctl reload-or-restart patroni"],
    )
    check: Annotated[ShellCommand | None, Effect.RUNS] = Field(
        default=None,
        description="A command that runs as root after `reload`, and is retried until it "
        "succeeds. If it never succeeds, the previous files are restored and no other host is "
        "changed.",
        examples=["patronictl -c /etc/patroni list"],
    )
    timeout: Annotated[Seconds | None, Effect.RUNS] = Field(
        default=None,
        description="The timeout for `reload` and, separately, for `check`, or for a restarted "
        "API server to become ready. If not set, it is 1m, or 6m for the kind `kubeadm`.",
        examples=["5m"],
    )
    switch_to: Annotated[ClusterId | None, Effect.LIVE] = Field(
        default=None,
        description="The ID of this cluster, to confirm switching hosts that currently use a "
        "different etcd. Without it, those hosts are not changed, and `pulumi up` prints the line "
        "to add.",
        examples=["cdf818194e3a8c32"],
    )

    @property
    def on_hosts(self) -> dict[str, Any]:
        """The settings that all hosts of this client share, with defaults filled in."""
        return {
            "kind": self.kind,
            "directory": self.directory or kubeadm.PKI,
            "owner": self.owner or "root",
            "reload": self.reload or "",
            "check": self.check or "",
            "timeout": self.timeout or TIMEOUTS[self.kind],
            "switch_to": self.switch_to or "",
        }
