"""Finds the field of the schema for a place in the configuration."""

import json
import types
from collections.abc import Sequence
from typing import Annotated, Literal, Union, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

from etcd_cluster.etcd.model import Kind

Place = tuple[str | int, ...]


def bare_type(annotation: object) -> object:
    """The annotation without its metadata and without `| None`."""
    while True:
        if get_origin(annotation) is Annotated:
            annotation = get_args(annotation)[0]
        elif get_origin(annotation) in (Union, types.UnionType) and type(None) in get_args(
            annotation
        ):
            rest = [one for one in get_args(annotation) if one is not type(None)]
            if len(rest) != 1:
                return Union[tuple(rest)]  # noqa: UP007  built at run time
            annotation = rest[0]
        else:
            return annotation


def variants(annotation: object) -> dict[str, type[BaseModel]]:
    """The models of a tagged union by their tag; empty for anything else."""
    if get_origin(annotation) not in (Union, types.UnionType):
        return {}
    models = [
        one
        for one in map(bare_type, get_args(annotation))
        if isinstance(one, type) and issubclass(one, BaseModel)
    ]
    return {
        tag: model
        for model in models
        for tag in get_args(model.model_fields[tag_field(model)].annotation)
    }


def keys_of(model: type[BaseModel]) -> dict[str, FieldInfo]:
    """The fields of a model, by their keys in the configuration."""
    return {field.alias or name: field for name, field in model.model_fields.items()}


def kind_of(field: FieldInfo) -> Kind | None:
    """How values of the field are written; None if they are plain numbers, texts or mappings."""
    found = [one for one in field.metadata if isinstance(one, Kind)]
    return found[0] if found else _kind_of(field.annotation)


def _kind_of(annotation: object) -> Kind | None:
    if get_origin(annotation) is Annotated:
        return next((one for one in get_args(annotation) if isinstance(one, Kind)), None)
    inner = (
        [_kind_of(one) for one in get_args(annotation)]
        if get_origin(annotation) is not Literal
        else []
    )
    return next((one for one in inner if one), None)


def is_container(annotation: object) -> bool:
    """Whether its values are mappings or lists."""
    here = bare_type(annotation)
    return (
        get_origin(here) in (dict, tuple) or hasattr(here, "model_fields") or bool(variants(here))
    )


def tag_field(model: type[BaseModel]) -> str:
    """The field whose value selects the variant of a union: the first literal."""
    return next(
        name
        for name, field in model.model_fields.items()
        if get_origin(field.annotation) is Literal
    )


def locate(
    root: type[BaseModel], loc: Sequence[str | int]
) -> tuple[Place, FieldInfo | None, object]:
    """The place of pydantic's `loc` in the configuration, the field at this place, and its annotation."""
    place: list[str | int] = []
    field: FieldInfo | None = None
    here: object = root
    for step in loc:
        if step == "[key]":
            break
        if step in variants(here):
            here = variants(here)[str(step)]
            continue
        place.append(step)
        field, here = field_below(here, step)
    return tuple(place), field, here


def field_below(here: object, step: str | int) -> tuple[FieldInfo | None, object]:
    """The field at one step below an annotation, and the annotation there; None if there is none."""
    if isinstance(here, type) and issubclass(here, BaseModel):
        field = keys_of(here).get(str(step))
        return field, bare_type(field.annotation) if field else None
    if get_origin(here) is dict:
        return None, bare_type(get_args(here)[1])
    if get_origin(here) is tuple:
        return None, bare_type(get_args(here)[0])
    return None, None


def keys_at(root: type[BaseModel], loc: Sequence[str | int]) -> list[str]:
    """The valid keys at `loc`; empty if there are none."""
    _, _, here = locate(root, loc)
    return list(keys_of(here)) if isinstance(here, type) and issubclass(here, BaseModel) else []


def key_path(place: Place) -> str:
    """The place in the form of `pulumi config set --path`, without the namespace."""
    text = "".join(
        f"[{json.dumps(step)}]" if isinstance(step, int) or "." in step else f".{step}"
        for step in place
    )
    return text.removeprefix(".")
