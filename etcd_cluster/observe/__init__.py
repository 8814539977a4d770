"""Reads the current state of hosts and members over SSH."""
