"""The Pulumi program, with all resources of a cluster."""
