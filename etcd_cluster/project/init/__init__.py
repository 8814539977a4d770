"""Inspects hosts, and writes the project and the stack for a cluster on them."""
