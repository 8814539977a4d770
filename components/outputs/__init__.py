"""Builds the outputs of a cluster and of its stack."""
