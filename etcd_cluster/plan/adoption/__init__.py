"""Plans how a stack takes over a running cluster."""
