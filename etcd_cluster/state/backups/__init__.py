"""The backups that hosts and the backup store report, and their problems."""
