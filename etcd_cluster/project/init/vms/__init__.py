"""Inspects hypervisors, and proposes VMs for the members of a new cluster."""
