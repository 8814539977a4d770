"""SSH connections, host locks, and the scripts that commands run on hosts."""
