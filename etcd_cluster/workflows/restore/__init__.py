"""Replaces a cluster's data with a snapshot."""
