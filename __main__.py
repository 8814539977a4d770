"""The etcd cluster of the stack's configuration. components/program.py has its stages."""

from etcd_cluster import EtcdCluster

EtcdCluster().export()
