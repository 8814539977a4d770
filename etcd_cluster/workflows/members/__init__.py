"""Adds, stops, removes and uninstalls a single member, when Pulumi changes its resources."""
