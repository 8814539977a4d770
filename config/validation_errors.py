"""Turns pydantic's errors of single values into errors with a problem and a fix."""

import difflib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from pydantic import BaseModel, ValidationError
from pydantic_core import ErrorDetails

from etcd_cluster.config.errors import HIDDEN, Violation, format_value
from etcd_cluster.config.schema_walk import Place, key_path, keys_at, locate, variants
from etcd_cluster.etcd.model import Malformed

Words = tuple[str, str]
Context = Mapping[str, Any]

WORDS: Mapping[str, Callable[[Context], Words]] = {
    "string_type": lambda _: (
        "is not text",
        'put the value in quotes, for example "5": without quotes, YAML does not read 5, yes and null as text',
    ),
    "int_type": lambda _: (
        "is not a whole number",
        "write only digits, without a unit and without a zero first",
    ),
    "bool_type": lambda _: ("is neither true nor false", "write true or false"),
    "model_type": lambda _: ("is not a mapping", "write keys and values below this key"),
    "dict_type": lambda _: (
        "is not a mapping",
        "write names below this key, each with its own keys and values",
    ),
    "tuple_type": lambda _: (
        "is not a list",
        "write the values in brackets, or on lines that begin with a hyphen",
    ),
    "literal_error": lambda context: ("is not a valid value", f"write {context['expected']}"),
    "union_tag_invalid": lambda context: (
        "is not a valid value",
        f"write {context['expected_tags']}",
    ),
    "greater_than_equal": lambda context: ("is too small", f"write {context['ge']} or more"),
    "less_than_equal": lambda context: ("is too large", f"write {context['le']} or less"),
}


def value_violations(
    error: ValidationError, root: type[BaseModel], secrets: Iterable[Place]
) -> Iterator[Violation]:
    """All errors. Values at or below the places in `secrets` are not shown."""
    hidden = tuple(secrets)
    for detail in error.errors(include_url=False):
        loc = detail["loc"]
        tag = str(detail.get("ctx", {}).get("discriminator", "")).strip("'")
        place = (*locate(root, loc)[0], *([tag] if tag else []))
        problem, fix = _words(detail, root)
        value = HIDDEN if any(place[: len(one)] == one for one in hidden) else _value(detail, tag)
        yield Violation(key=key_path(place), value=value, problem=problem, fix=fix)


def _value(detail: ErrorDetails, tag: str) -> str | None:
    if detail["type"] in ("missing", "union_tag_not_found"):
        return None
    return format_value(
        detail["input"][tag] if tag and isinstance(detail["input"], dict) else detail["input"]
    )


def _words(detail: ErrorDetails, root: type[BaseModel]) -> Words:
    loc, context = detail["loc"], detail.get("ctx", {})
    if detail["input"] is None and locate(root, loc)[1]:
        return "has no value", f"write {_description(root, loc).partition('. ')[0]}"
    if isinstance(context.get("error"), Malformed):
        return context["error"].problem, context["error"].fix
    if detail["type"] == "missing":
        return "is missing", f"add this key: {_description(root, loc)}"
    if detail["type"] == "union_tag_not_found":
        tags = locate(root, loc)[2]
        return "is missing", f"write {_alternatives(tags)}"
    if detail["type"] == "extra_forbidden":
        return unknown_key(str(loc[-1]), keys_at(root, loc[:-1]))
    otherwise = "cannot be used here", f"write {_description(root, loc)}"
    return WORDS[detail["type"]](context) if detail["type"] in WORDS else otherwise


def unknown_key(key: str, keys: Sequence[str]) -> Words:
    """The problem and the fix for an unknown key, with the valid key that is most like it."""
    near = difflib.get_close_matches(key, keys, n=1)
    valid = ", ".join(sorted(keys))
    return (
        "is not a valid key",
        f"did you mean {near[0]}? Valid keys: {valid}" if near else f"valid keys are {valid}",
    )


def _description(root: type[BaseModel], loc: Sequence[str | int]) -> str:
    field = locate(root, loc)[1]
    text = (field.description if field else None) or "a value"
    return text[0].lower() + text[1:].rstrip(".")


def _alternatives(union: object) -> str:
    return " or ".join(variants(union))
