"""The Pulumi program that deploys the etcd cluster.

`EtcdCluster` is not a component. It reads the stack's configuration, and creates the component
`Cluster`, whose stages are in components/program.py.
"""

from etcd_cluster import EtcdCluster, exit_on_error

with exit_on_error():
    EtcdCluster().export()
