"""The names of stacks: `stack`, `organization/stack`, or the full name, `organization/project/stack`.

In Pulumi Cloud, a name without an organization means the default organization of the user, which can be another one.
"""

SELF_MANAGED = "organization"  # the only organization of a backend in files or in a bucket


def full_name(name: str, own: str) -> str:
    """The full name of a stack that the stack with the full name `own` refers to."""
    organization, project, _ = own.split("/")
    match name.split("/"):
        case [stack]:
            return f"{organization}/{project}/{stack}"
        case [named, stack]:
            return f"{named}/{project}/{stack}"
        case _:
            return name


def backend_name(name: str, own: str) -> str:
    """The name under which the backend finds a stack that the stack with the full name `own` refers to.

    Pulumi Cloud requires the full name. A self-managed backend with the legacy layout refuses it.
    """
    return name if own.startswith(f"{SELF_MANAGED}/") else full_name(name, own)


def typed_name(full: str) -> str:
    """The shortest name that selects this stack for every user in the folder of its project."""
    return with_organization(full.rpartition("/")[2], full)


def with_organization(name: str, other: str) -> str:
    """The name with the organization of the other name, if only the other name has one."""
    organization, qualified, _ = other.partition("/")
    if "/" in name or not qualified or organization == SELF_MANAGED:
        return name
    return f"{organization}/{name}"
