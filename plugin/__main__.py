"""The plugin that gives `Cluster` to Pulumi programs in other languages."""

from etcd_cluster.components.plugin.server import main

main()
