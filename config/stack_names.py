"""The names of stacks: `stack`, `organization/stack`, or the full name, `organization/project/stack`.

In Pulumi Cloud, a name without an organization means the default organization of the user, which can be another one.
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
    return _with_organization(full.rpartition("/")[2], full)


def in_one_organization(one: str, other: str) -> tuple[str, str]:
    """Two names on one command line. If only one of them has an organization, the other one gets it too."""
    if is_outputs_file(one) or is_outputs_file(other):
        return one, other
    return _with_organization(one, other), _with_organization(other, one)


def _with_organization(name: str, other: str) -> str:
    organization, qualified, _ = other.partition("/")
    if "/" in name or not qualified or organization == SELF_MANAGED:
        return name
    return f"{organization}/{name}"
