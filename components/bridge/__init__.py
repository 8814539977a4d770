"""Connects the Pulumi program to the planner: local commands, their input, and the probe."""
