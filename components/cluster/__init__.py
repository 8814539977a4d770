"""The resources that bootstrap and change the cluster, and the checks before them."""
