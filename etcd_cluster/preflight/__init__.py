"""Checks that a host can run a member, before anything is installed."""
