"""The etcd cluster that Pulumi.<stack>.yaml describes."""

from etcd_cluster import EtcdCluster, exit_on_error

with exit_on_error():
    cluster = EtcdCluster()
cluster.export()  # or only what you need: pulumi.export("endpoints", cluster.endpoints)
