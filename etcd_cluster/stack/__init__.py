"""Reads Pulumi's state and configuration, and manages a stack's local files."""
