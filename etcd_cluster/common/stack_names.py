"""Converts between `stack`, `organization/stack` and the full `organization/project/stack`.

In Pulumi Cloud, a name without an organization refers to the user's default organization, which may
not be the intended one.
"""

SELF_MANAGED = "organization"  # the only organization of a backend in files or in a bucket


def is_outputs_file(source: str) -> bool:
    """Return whether `source` names a JSON file of stack outputs rather than a stack."""
    return source.lower().endswith(".json")


def full_name(name: str, own: str) -> str:
    """Expand a stack name to its full form, taking missing parts from the full name `own`."""
    organization, project, _ = own.split("/")
    match name.split("/"):
        case [stack]:
            return f"{organization}/{project}/{stack}"
        case [other_organization, stack]:
            return f"{other_organization}/{project}/{stack}"
        case _:
            return name


def backend_name(name: str, own: str) -> str:
    """Return `name` in full form for Pulumi Cloud, and unchanged for a self-managed backend.

    `own`, the current stack's full name, shows which backend is in use. A self-managed backend with
    the legacy layout rejects full names.
    """
    return name if own.startswith(f"{SELF_MANAGED}/") else full_name(name, own)


def typed_name(full: str) -> str:
    """Shorten a full stack name to `organization/stack`, or `stack` on a self-managed backend."""
    return _with_organization(full.rpartition("/")[2], full)


def in_one_organization(first: str, second: str) -> tuple[str, str]:
    """Return both stack names. If only one has an organization, add it to the other."""
    if is_outputs_file(first) or is_outputs_file(second):
        return first, second
    return _with_organization(first, second), _with_organization(second, first)


def _with_organization(name: str, other: str) -> str:
    organization, qualified, _ = other.partition("/")
    if "/" in name or not qualified or organization == SELF_MANAGED:
        return name
    return f"{organization}/{name}"
