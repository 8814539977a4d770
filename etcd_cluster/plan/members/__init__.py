"""Plans how members join and leave the cluster."""
