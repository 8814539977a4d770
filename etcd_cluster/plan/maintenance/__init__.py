"""Plans `defrag`, `free-space` and `reboot`."""
