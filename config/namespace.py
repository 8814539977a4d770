"""The namespace of the keys. It is apart from their schema, which is slow to import."""

NAMESPACE = "etcd-cluster"
