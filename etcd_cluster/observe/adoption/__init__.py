"""Reads a running cluster that this stack did not create."""
