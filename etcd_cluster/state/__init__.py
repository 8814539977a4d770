"""The desired, observed and recorded state of a cluster, and the diagnosis of members."""
