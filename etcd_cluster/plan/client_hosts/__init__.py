"""Plans updates of the hosts that run clients."""
