"""Predicts and describes the plan for `pulumi preview`."""
