"""Reads the contents of etcd snapshot files."""
