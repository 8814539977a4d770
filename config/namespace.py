"""The configuration namespace. It is separate from the schema, which is slow to import."""

NAMESPACE = "etcd-cluster"


def set_secret_command(key: str, stack_option: str = "") -> str:
    """Return the `pulumi config set` command that stores this key as a secret."""
    return f"pulumi config set{stack_option} --secret --path '{NAMESPACE}:{key}'"
