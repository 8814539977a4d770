"""Reads the state of the hosts that run clients."""
