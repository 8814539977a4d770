"""Replaces values that do not exist yet with a placeholder, so the planner can use the rest."""

from typing import Any

import pulumi

UNKNOWN = "(known when it is made)"  # differs from every real value


def with_placeholders(value: object) -> Any:  # noqa: ANN401  the same type as `value`
    """Return the value, with UNKNOWN in place of everything that only `pulumi up` knows."""
    if isinstance(value, dict):
        return {key: with_placeholders(part) for key, part in value.items()}
    if isinstance(value, list):
        return [with_placeholders(part) for part in value]
    if isinstance(value, pulumi.Output):
        return value.apply(_value_or_placeholder, run_with_unknowns=True)
    return value


def _value_or_placeholder(value: object) -> object:
    return UNKNOWN if pulumi.contains_unknowns(value) else value


def has_placeholder(value: object) -> bool:
    """Return whether the value is UNKNOWN, or contains it."""
    if isinstance(value, dict):
        return any(map(has_placeholder, value.values()))
    if isinstance(value, list):
        return any(map(has_placeholder, value))
    return value == UNKNOWN
