"""Stops `pulumi destroy` before it deletes anything if a host rejects the SSH credentials."""

from dataclasses import replace

import pulumi

from etcd_cluster.components.bridge.local_commands import command_line, local_command
from etcd_cluster.components.bridge.operation_input import member_input
from etcd_cluster.components.hosts.hosts import ClusterHosts


def check_logins_on_destroy(
    cluster: str, hosts: ClusterHosts, opts: pulumi.ResourceOptions
) -> pulumi.Resource | None:
    """Create a resource whose deletion tests SSH access to the hosts, or None if not needed.

    `opts` makes Pulumi delete it first. Passwords and certificates expire, and the tool for a proxy
    command can be missing. Return None if all existing hosts need only a private key. VMs are
    deleted without SSH.
    """
    existing = [host for _, host in sorted(hosts.hosts.items()) if not host.data_device]
    targets = [host for host in existing if host.needs_relay]
    if not targets:
        return None
    members = [member_input(host).without_identity() for host in targets]
    return local_command(
        f"{cluster}-logins",
        stdin=replace(hosts.common_input, members=members).as_stdin(),
        delete=command_line("check-logins"),
        opts=opts,
    )
