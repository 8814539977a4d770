"""etcd's settings, versions and paths, and the units and scripts installed with it."""
