"""The `restore` command, which replaces the cluster's data with a snapshot."""
