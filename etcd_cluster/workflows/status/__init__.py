"""Compares the state of a cluster with its configuration."""
