"""The etcd options that have no configuration key of their own."""
