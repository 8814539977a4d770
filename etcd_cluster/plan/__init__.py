"""Decides how to reach the desired state: a list of steps, or a refusal."""
