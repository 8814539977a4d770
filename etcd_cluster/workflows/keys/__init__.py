"""Compares etcd keys with those of a backup, and restores them."""
