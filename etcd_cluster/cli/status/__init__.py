"""The `status` command, with its table, JSON and HTML page."""
