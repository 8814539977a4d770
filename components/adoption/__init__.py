"""Reads and records a running cluster that the stack takes over."""
