"""The Pulumi program that deploys the etcd cluster. Its stages are in components/program.py."""

from etcd_cluster import EtcdCluster, exit_on_error

with exit_on_error():
    EtcdCluster().export()
