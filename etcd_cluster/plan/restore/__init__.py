"""Plans a restore from a snapshot, and how to abort one."""
