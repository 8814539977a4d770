"""Defragments members, frees space and reboots hosts."""
