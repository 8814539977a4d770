"""The `preflight` command, which checks hosts before anything is installed."""
