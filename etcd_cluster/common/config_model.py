"""The base class of all configuration models, and helpers for validating their values."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from pydantic import BaseModel, ConfigDict, PlainValidator, ValidationInfo


class Malformed(ValueError):  # noqa: N818
    """An invalid value, with the problem and the fix."""

    def __init__(self, problem: str, fix: str) -> None:
        super().__init__(f"{problem}: {fix}")
        self.problem = problem
        self.fix = fix


@dataclass(frozen=True)
class Kind:
    """The user-facing name of a type, and the function that formats its values."""

    name: str
    write: Callable[[Any], str] = str
    parse_public: Callable[[str], object] | None = None  # bug reports show the values it accepts
    advice: str = ""  # follows the description of each key; the reference has it once


class FreeText:
    """Marks a type whose values can contain commas, so that one is never read as a list."""


class EmptyIsNotUnset:
    """Marks a key that allows everything if it is not set, so that an empty one is not ignored."""


def file_validator(parse: Callable[[object], Any]) -> PlainValidator:
    """Return a validator that parses JSON input and passes Python values through unchanged."""

    def check(value: object, info: ValidationInfo) -> object:
        return parse(value) if info.mode == "json" else value

    return PlainValidator(check)


class Strict(BaseModel):
    """A frozen model that rejects unknown keys and values of the wrong type."""

    model_config = ConfigDict(defer_build=True, frozen=True, extra="forbid", strict=True)
