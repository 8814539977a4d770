"""Type-checked copies of frozen models. Neither pydantic nor mypy checks `model_copy`'s keys."""

from typing import TYPE_CHECKING

from pydantic import BaseModel

__all__ = ["copy_with"]

if TYPE_CHECKING:
    # mypy checks the keywords of this function against the fields, also those of a model.
    from dataclasses import replace as copy_with
else:

    def copy_with(model: BaseModel, /, **changes: object) -> BaseModel:
        """Return a copy of the model with these fields replaced."""
        if unknown := changes.keys() - model.__pydantic_fields__.keys():
            raise TypeError(f"{type(model).__name__} has no field {min(unknown)}")
        return model.model_copy(update=changes)
