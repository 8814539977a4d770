"""The desired and the observed state of the hosts that run clients."""
