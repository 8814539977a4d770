"""The commands that create, list and test backups."""
