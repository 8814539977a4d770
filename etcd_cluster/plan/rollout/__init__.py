"""Plans rolling restarts, upgrades and downgrades."""
