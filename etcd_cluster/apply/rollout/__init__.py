"""Restarts members with new settings, certificates or releases, one at a time."""
