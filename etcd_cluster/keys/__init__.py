"""Decides which etcd keys `restore-keys` writes, and in which order."""
