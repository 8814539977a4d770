"""The `etcd-cluster` command line, with one module or folder for each command."""
