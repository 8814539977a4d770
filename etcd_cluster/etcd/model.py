"""The base of all models, and the form of their errors."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from pydantic import BaseModel, ConfigDict, PlainValidator, ValidationInfo


class Malformed(ValueError):  # noqa: N818
    """A value that is not valid: the problem and the fix."""

    def __init__(self, problem: str, fix: str) -> None:
        super().__init__(f"{problem}: {fix}")
        self.problem = problem
        self.fix = fix


@dataclass(frozen=True)
class Kind:
    """The name of a type for users, and how its values are written."""

    name: str
    write: Callable[[Any], str] = str


def file_validator(parse: Callable[[object], Any]) -> PlainValidator:
    """Parses a value from a file. A value from Python code already has its type."""

    def check(value: object, info: ValidationInfo) -> object:
        return parse(value) if info.mode == "json" else value

    return PlainValidator(check)


class Strict(BaseModel):
    """Frozen; unknown keys and values of another type are errors."""

    model_config = ConfigDict(defer_build=True, frozen=True, extra="forbid", strict=True)
