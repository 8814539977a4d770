"""Changed copies of frozen models. Neither pydantic nor mypy checks the keys of `model_copy`."""

from typing import TYPE_CHECKING

from pydantic import BaseModel

__all__ = ["copy_with"]

if TYPE_CHECKING:
    # mypy checks the keywords of this function against the fields, also those of a model.
    from dataclasses import replace as copy_with
else:

    def copy_with(model: BaseModel, /, **changes: object) -> BaseModel:
        """The same model with other values in these fields."""
        if unknown := changes.keys() - model.__pydantic_fields__.keys():
            raise TypeError(f"{type(model).__name__} has no field {min(unknown)}")
        return model.model_copy(update=changes)
