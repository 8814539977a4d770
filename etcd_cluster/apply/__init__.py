"""Executes the steps of a plan on the hosts, in a loop that observes and plans again."""
