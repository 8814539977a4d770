"""The Pulumi program that deploys the etcd cluster. Its stages are in components/program.py."""

from etcd_cluster import EtcdCluster

EtcdCluster().export()
