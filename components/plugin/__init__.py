"""Provides `Cluster` to Pulumi programs in other languages."""
