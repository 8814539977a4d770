"""Stops `pulumi destroy` before it deletes anything if the hosts are not ready for it."""

from collections.abc import Sequence
from dataclasses import replace

import pulumi

from etcd_cluster.components.bridge.local_commands import local_command, subcommand_line
from etcd_cluster.components.bridge.operation_input import member_input
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.remote.host import SshTarget


def check_logins_on_destroy(
    cluster: str, hosts: ClusterHosts, opts: pulumi.ResourceOptions
) -> pulumi.Resource | None:
    """Create a resource whose deletion tests SSH access to the existing hosts, if there are any.

    `opts` makes Pulumi delete it first. VMs are deleted without SSH. The later steps also test the
    access, but `pre-destroy` cannot read the SSH credentials if the passphrase was typed.
    """
    existing = [host for _, host in sorted(hosts.hosts.items()) if not host.data_device]
    return _check_on_delete(f"{cluster}-logins", existing, hosts, opts) if existing else None


def check_adoption_on_destroy(
    cluster: str, hosts: ClusterHosts, opts: pulumi.ResourceOptions
) -> None:
    """Create a resource whose deletion is refused while the adoption is unfinished.

    The gate of `check-logins` refuses it. `opts` must not make the resource wait for the rollout.
    """
    targets = [host for _, host in sorted(hosts.hosts.items())]
    _check_on_delete(f"{cluster}-adoption", targets, hosts, opts)


def _check_on_delete(
    name: str, targets: Sequence[SshTarget], hosts: ClusterHosts, opts: pulumi.ResourceOptions
) -> pulumi.Resource:
    members = [member_input(host).without_identity() for host in targets]
    return local_command(
        name,
        stdin=replace(hosts.common_input, members=members).as_stdin(),
        delete=subcommand_line("check-logins"),
        opts=opts,
    )
