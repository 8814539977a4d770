"""The action of `join` that connects to the hosts. It is separate because it imports slowly."""

from etcd_cluster.cli.shared.on_hosts import OnHosts, for_member
from etcd_cluster.stack.export import read_vm_users
from etcd_cluster.workflows.members.join import join_cluster

ACTION = OnHosts(
    for_member(join_cluster),
    with_clients=True,  # its firewall step tests them
    refresh=lambda _, desired: read_vm_users(desired),
)
