"""Reads what earlier runs recorded, and checks the configuration against it."""
