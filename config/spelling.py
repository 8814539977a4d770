"""Other spellings with the same meaning: blanks around a value, a number in quotes, one value instead of a list."""

import re
from collections.abc import Collection, Mapping
from typing import Literal, get_args, get_origin

from pydantic import SecretStr

from etcd_cluster.config.schema_walk import (
    bare_type,
    field_below,
    is_container,
    tag_field,
    variants,
)

BOOLEANS = {
    "true": True,
    "yes": True,
    "on": True,
    "false": False,
    "no": False,
    "off": False,
}  # YAML 1.2: yes is text
NUMBER = "0|-?[1-9][0-9]{0,17}"  # not 010, which can be 8


def normalize_mapping(value: Mapping[str, object], here: object) -> Mapping[str, object]:
    """The mapping with its values as their types have them, and without optional mappings and lists that are empty.

    Pulumi passes a key that has only comments below it as null, or as empty text.
    """
    if models := variants(here):
        tag = tag_field(next(iter(models.values())))
        value = {key: _choice(one, models) if key == tag else one for key, one in value.items()}
        here = models.get(str(value.get(tag)))
    usual = {}
    for key, one in value.items():
        field, annotation = field_below(here, key)
        optional = field is not None and not field.is_required()
        if not (one in (None, "") and optional and is_container(annotation)):
            usual[key] = _usual(one, annotation)
    return usual


def _usual(value: object, annotation: object) -> object:
    """The value as its type has it; unchanged if it has no meaning for this type, or more than one."""
    here = bare_type(annotation)
    if isinstance(value, Mapping):
        return normalize_mapping(value, here)
    if get_origin(here) is tuple:
        return [_usual(one, get_args(here)[0]) for one in _entries(value)]
    if get_origin(here) is Literal:
        return _choice(value, get_args(here))
    if not isinstance(value, str) or here is SecretStr:
        return value
    text = value.strip()
    if here is bool:
        return BOOLEANS.get(text.lower(), text)
    return int(text) if here is int and re.fullmatch(NUMBER, text) else text


def _entries(value: object) -> Collection[object]:
    if isinstance(value, str):
        return [one for one in value.split(",") if one.strip()]
    return value if isinstance(value, list | tuple) else [value]


def _choice(value: object, choices: Collection[str]) -> object:
    """The choice that is written like the value, if upper case does not count. YAML reads 3.6 as a number."""
    written = str(value).strip().lower()
    return next((one for one in choices if one.lower() == written), value)
