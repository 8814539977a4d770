"""Derives the warnings about a cluster, and whether it is healthy."""
