"""The names of stacks: `stack`, `organization/stack`, or in full `organization/project/stack`.

In Pulumi Cloud, a name without an organization means the default organization of the user,
which can be another one.
"""

SELF_MANAGED = "organization"  # the only organization of a backend in files or in a bucket


def is_outputs_file(source: str) -> bool:
    """Whether this is the name of a file with the outputs of a stack, not the name of a stack."""
    return source.lower().endswith(".json")


def full_name(name: str, own: str) -> str:
    """The full name of a stack that the stack with the full name `own` refers to."""
    organization, project, _ = own.split("/")
    match name.split("/"):
        case [stack]:
            return f"{organization}/{project}/{stack}"
        case [other_organization, stack]:
            return f"{other_organization}/{project}/{stack}"
        case _:
            return name


def backend_name(name: str, own: str) -> str:
    """The name for the backend of a stack that the stack with the full name `own` refers to.

    Pulumi Cloud requires the full name. A self-managed backend with the legacy layout refuses it.
    """
    return name if own.startswith(f"{SELF_MANAGED}/") else full_name(name, own)


def typed_name(full: str) -> str:
    """The shortest name that selects this stack for every user in the folder of its project."""
    return _with_organization(full.rpartition("/")[2], full)


def in_one_organization(first: str, second: str) -> tuple[str, str]:
    """Two names on one command line. If only one has an organization, the other gets it too."""
    if is_outputs_file(first) or is_outputs_file(second):
        return first, second
    return _with_organization(first, second), _with_organization(second, first)


def _with_organization(name: str, other: str) -> str:
    organization, qualified, _ = other.partition("/")
    if "/" in name or not qualified or organization == SELF_MANAGED:
        return name
    return f"{organization}/{name}"
