"""The `report` command, which prints an anonymous bug report."""
