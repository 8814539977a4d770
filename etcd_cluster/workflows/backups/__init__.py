"""Creates, lists and tests backups, and transfers snapshots."""
