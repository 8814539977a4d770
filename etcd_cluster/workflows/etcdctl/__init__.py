"""Finds etcdctl, and chooses the member that it connects to."""
