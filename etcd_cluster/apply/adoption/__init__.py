"""Takes over the members of a running cluster that this stack did not create."""
