"""The configuration namespace. It is separate from the schema, which is slow to import."""

NAMESPACE = "etcd-cluster"


def quote_key(key: str) -> str:
    """Return the full name of a configuration key in single quotes, for a shell."""
    escaped = key.replace("'", "'\\''")
    return f"'{NAMESPACE}:{escaped}'"


def set_secret_command(key: str, quoted_options: str = "") -> str:
    """Return the `pulumi config set` command that stores this key as a secret."""
    return f"pulumi config set{quoted_options} --secret --path {quote_key(key)}"
