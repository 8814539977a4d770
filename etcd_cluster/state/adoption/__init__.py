"""The observed state of a cluster that a stack takes over."""
