"""The base class of the immutable records that are read from JSON and written as JSON."""

from typing import Annotated, Self

from pydantic import BaseModel, ConfigDict, Field

# A text whose released JSON key is `words`. For a field of an `AliasedRecord`.
WordsInJson = Annotated[str, Field(alias="words")]


class Record(BaseModel):
    """Base class for frozen models that reject unknown keys."""

    model_config = ConfigDict(defer_build=True, frozen=True, extra="forbid")

    def __copy__(self) -> Self:
        """Copy the model without its cached properties, which `copy_with` would make stale."""
        copied = super().__copy__()
        for derived in copied.__dict__.keys() - type(self).model_fields.keys():
            del copied.__dict__[derived]
        return copied


class AliasedRecord(Record):
    """A record whose JSON uses the aliases of its fields, while Python uses their names."""

    model_config = ConfigDict(validate_by_name=True, serialize_by_alias=True)
