"""The commands that run etcdctl with a stack's endpoints and certificates."""
