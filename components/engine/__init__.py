"""Reads the stack's state, and works around limits of the Pulumi engine and SDK."""
