"""Converts pydantic's validation errors to Violations, each with a problem and a fix."""

import difflib
import re
from collections.abc import Container, Iterator, Sequence
from typing import get_args

from pydantic import BaseModel, SecretStr, ValidationError
from pydantic_core import ErrorDetails

from etcd_cluster.common.config_model import Malformed
from etcd_cluster.config import placeholders
from etcd_cluster.config.command_line import unknown_key_hint
from etcd_cluster.config.errors import HIDDEN, Violation, format_value
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.schema_walk import (
    Location,
    bare_type,
    description_of,
    is_model,
    keys_at,
    locate,
    shorthand_of,
    variants,
)
from etcd_cluster.etcd.options.extra import OPTIONS
from etcd_cluster.etcd.options.names import GATES, option_name
from etcd_cluster.etcd.options.reserved import reservation

# By the type of pydantic's error. Names in braces are keys of the context of the error.
PROBLEMS_AND_FIXES = {
    "string_type": (
        "is not text",
        (
            'put the value in quotes, for example "5": '
            "without quotes, YAML does not read 5, yes and null as text. "
            "With `pulumi config set`, add `--type string`"
        ),
    ),
    "int_type": (
        "is not a whole number",
        "write only digits, without a unit and without a leading zero",
    ),
    "bool_type": ("is neither true nor false", "write true or false"),
    "model_type": ("is not a mapping", "write keys and values below this key"),
    "dict_type": (
        "is not a mapping",
        "write names below this key, each with its own keys and values",
    ),
    "tuple_type": (
        "is not a list",
        "write the values in brackets, or on lines that start with a hyphen",
    ),
    "literal_error": ("is not a valid value", "write {expected}"),
    "union_tag_invalid": ("is not a valid value", "write {expected_tags}"),
    "greater_than_equal": ("is too small", "write {ge} or more"),
    "less_than_equal": ("is too large", "write {le} or less"),
}


def value_violations(
    error: ValidationError, root: type[BaseModel], hidden_keys: Container[str]
) -> Iterator[Violation]:
    """Yield a Violation for each error, hiding values under the top-level `hidden_keys`."""
    for detail in error.errors(include_url=False):
        location = locate(root, detail["loc"])
        place = location.place
        if detail["type"] == "extra_forbidden":  # YAML reads {password:abc} as one key
            place = (*place[:-1], re.sub(r"(?s)([:= ]).+", rf"\1{HIDDEN}", str(place[-1])))
        tag = _tag_key(detail)
        if tag:
            place = (*place, tag)
        may_be_secret = not tag and _may_be_secret(detail, location)
        if place and place[0] in hidden_keys:
            # Pulumi does not report which values below the key are encrypted, so none is shown.
            value = HIDDEN if may_be_secret and detail["type"] != "missing" else None
        else:
            value = None if may_be_secret else _wrong_value(detail, tag)
        problem, fix = _problem_and_fix(detail, root)
        yield Violation(key=key_path(place), value=value, problem=problem, fix=fix)


def _may_be_secret(detail: ErrorDetails, location: Location) -> bool:
    """Return whether the rejected value could be a secret.

    Only a scalar under a known key is safe to show, because a secret's key can be misspelled or
    misplaced.
    """
    last = detail["loc"][-1] if detail["loc"] else ""
    if last == "[key]":  # the error is about a name
        return False
    if isinstance(detail["input"], dict | list):
        return bool(detail["input"])
    is_known = location.field is not None or isinstance(last, int)
    return not is_known or _can_have_secret(location.annotation)


def _can_have_secret(annotation: object) -> bool:
    if is_model(annotation):
        return any(_can_have_secret(field.annotation) for field in annotation.model_fields.values())
    return annotation is SecretStr or any(map(_can_have_secret, get_args(annotation)))


def _tag_key(detail: ErrorDetails) -> str:
    """Return the union's discriminator key if the error is about it, or an empty string."""
    context = detail.get("ctx", {})
    return str(context.get("discriminator", "")).strip("'")


def _wrong_value(detail: ErrorDetails, tag: str) -> str | None:
    if detail["type"] in ("missing", "union_tag_not_found"):
        return None
    value = detail["input"]
    if tag and isinstance(value, dict):
        value = value[tag]
    return format_value(value)


def _problem_and_fix(detail: ErrorDetails, root: type[BaseModel]) -> tuple[str, str]:
    loc = detail["loc"]
    context = detail.get("ctx", {})
    location = locate(root, loc)
    description = _description(location)
    write_value = _value_fix(location)
    if detail["input"] is None and location.field:
        return "has no value", write_value
    if placeholders.is_placeholder(detail["input"]) and location.field:
        return placeholders.PROBLEM, placeholders.FIXES.get(str(loc[-1]), write_value)
    if isinstance(context.get("error"), Malformed):
        return context["error"].problem, context["error"].fix
    if detail["type"] == "missing":
        return "is missing", f"add this key: {description}"
    if detail["type"] == "union_tag_not_found":
        return "is missing", f"write {' or '.join(variants(location.annotation))}"
    if detail["type"] == "extra_forbidden":
        return _unknown_key(loc, root)
    if detail["type"] == "model_type" and shorthand_of(location.annotation):
        return "is not a valid value", f"write {description}"
    if detail["type"] in PROBLEMS_AND_FIXES:
        problem, fix = PROBLEMS_AND_FIXES[detail["type"]]
        return problem, fix.format_map(context)
    return "cannot be used here", f"write {description}"


def _unknown_key(loc: Sequence[str | int], root: type[BaseModel]) -> tuple[str, str]:
    """Return the problem and the fix for an unknown key, which may be an etcd option."""
    key = str(loc[-1])
    valid_keys = keys_at(root, loc[:-1])
    if loc[:-1] == ("settings",) and key.replace("-", "_") not in valid_keys:
        name = option_name(key)
        if name in {*OPTIONS, GATES}:
            return "is not a valid key", f"write this option of etcd as settings.extra.{name}"
        if reserved := reservation(name):
            return reserved.problem, reserved.fix
    return "is not a valid key", unknown_key_hint(tuple(loc)) or _unknown_key_fix(key, valid_keys)


def _unknown_key_fix(key: str, valid_keys: Sequence[str]) -> str:
    """Return a fix that lists the valid keys and suggests the closest match."""
    listing = ", ".join(sorted(valid_keys))
    similar = difflib.get_close_matches(key, valid_keys, n=1)
    if similar:
        return f"did you mean {similar[0]}? Valid keys: {listing}"
    return f"valid keys are {listing}"


def _value_fix(location: Location) -> str:
    """Return advice on what to write for a configuration key that is empty or a placeholder.

    For a required key, the advice is "write" followed by the key's description. An optional key
    gets generic advice, because its description may not fit into that sentence.
    """
    if location.field is None or location.field.is_required():
        return f"write {_description(location)}"
    value = "true or false" if bare_type(location.field.annotation) is bool else "a valid value"
    return f"write {value}, or remove this key"


def _description(location: Location) -> str:
    """Return the key's description in a form that fits into a sentence."""
    if location.field is None or not location.field.description:
        return "a value"
    text = description_of(location.field)
    return text[0].lower() + text[1:].rstrip(".")
