"""A user's own Pulumi program. Its configuration says which clusters it has."""

import pulumi

from etcd_cluster import Cluster, EtcdCluster, exit_on_error

config = pulumi.Config()

with exit_on_error():
    if config.require_bool("has_stack_cluster"):
        EtcdCluster().export()
    for name, arguments in config.require_object("clusters").items():
        arguments["ssh"]["private_key"] = pulumi.Output.secret(arguments["ssh"]["private_key"])
        for client in arguments["clients"].values():
            if "password" in client:
                client["password"] = pulumi.Output.secret(client["password"])
        Cluster(name, **arguments)
