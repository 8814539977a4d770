"""Compares the configurations of stacks, and decides whether a change may be promoted."""
