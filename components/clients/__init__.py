"""Provides clients with their credentials, etcd users and files."""
