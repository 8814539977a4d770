"""Plans changes to etcd's users, roles and authentication."""
