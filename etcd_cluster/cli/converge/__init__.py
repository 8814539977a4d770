"""The `converge` command, which changes the cluster until it matches the desired state."""
