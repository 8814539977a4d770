"""The etcd cluster that Pulumi.<stack>.yaml describes. Pulumi.yaml has what all stacks share."""

from etcd_cluster import EtcdCluster, exit_on_error

with exit_on_error():
    EtcdCluster().export()
