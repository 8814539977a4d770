"""The errors that stop a command, and the typed fixes that errors and findings offer."""
