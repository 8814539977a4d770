"""The commands that list etcd keys, and restore them from a backup."""
