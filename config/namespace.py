"""The namespace of the keys. It is apart from their schema, which is slow to import."""

NAMESPACE = "etcd-cluster"


def set_secret_command(key: str) -> str:
    """The command with which a person stores this key as a secret."""
    return f"pulumi config set --secret --path '{NAMESPACE}:{key}'"
