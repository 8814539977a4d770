"""What ends a walk."""


class FindingError(Exception):
    """The program broke one of the four laws, or lost a write."""
