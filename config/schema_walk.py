"""Finds the field of the schema for a place in the configuration."""

import json
import types
from collections.abc import Sequence
from typing import Annotated, Literal, NamedTuple, TypeGuard, TypeVar, Union, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

from etcd_cluster.etcd.model import Kind

Place = tuple[str | int, ...]
Mark = TypeVar("Mark")


class Location(NamedTuple):
    """A place in the configuration, and what the schema has there."""

    place: Place
    field: FieldInfo | None
    annotation: object


def is_model(annotation: object) -> TypeGuard[type[BaseModel]]:
    """Whether the annotation is a model of pydantic."""
    return isinstance(annotation, type) and issubclass(annotation, BaseModel)


def is_container(annotation: object) -> bool:
    """Whether its values are mappings or lists."""
    annotation = bare_type(annotation)
    if get_origin(annotation) in (dict, tuple):
        return True
    return is_model(annotation) or bool(variants(annotation))


def shorthand_of(annotation: object) -> str:
    """The key of a model that can stand alone for `KEY: true`; empty if there is none."""
    return getattr(annotation, "shorthand", "") if is_model(annotation) else ""


def _is_union(annotation: object) -> bool:
    return get_origin(annotation) in (Union, types.UnionType)


def bare_type(annotation: object) -> object:
    """The annotation without its metadata and without `| None`."""
    arguments = get_args(annotation)
    if get_origin(annotation) is Annotated:
        return bare_type(arguments[0])
    if not _is_union(annotation) or types.NoneType not in arguments:
        return annotation
    others = tuple(argument for argument in arguments if argument is not types.NoneType)
    if len(others) == 1:
        return bare_type(others[0])
    return Union[others]  # noqa: UP007  built at run time


def variants(annotation: object) -> dict[str, type[BaseModel]]:
    """The models of a tagged union by their tag; empty for anything else."""
    if not _is_union(annotation):
        return {}
    by_tag = {}
    for model in map(bare_type, get_args(annotation)):
        if is_model(model):
            for tag in get_args(model.model_fields[tag_field(model)].annotation):
                by_tag[tag] = model
    return by_tag


def tag_field(model: type[BaseModel]) -> str:
    """The field whose value selects the variant of a union: the first literal."""
    fields = model.model_fields
    return next(name for name in fields if get_origin(fields[name].annotation) is Literal)


def keys_of(model: type[BaseModel]) -> dict[str, FieldInfo]:
    """The fields of a model, by their keys in the configuration."""
    return {field.alias or name: field for name, field in model.model_fields.items()}


def kind_of(field: FieldInfo) -> Kind | None:
    """How values of the field are written; None if they are plain numbers, texts or mappings."""
    return _first_kind(field.metadata) or _annotated_kind(field.annotation)


def _first_kind(metadata: Sequence[object]) -> Kind | None:
    return next((entry for entry in metadata if isinstance(entry, Kind)), None)


def _annotated_kind(annotation: object) -> Kind | None:
    if get_origin(annotation) is Annotated:
        return _first_kind(get_args(annotation))
    for argument in get_args(annotation):
        if kind := _annotated_kind(argument):
            return kind
    return None


def locate(root: type[BaseModel], loc: Sequence[str | int]) -> Location:
    """The place of pydantic's `loc` in the configuration. `loc` also has the tags of unions."""
    place: list[str | int] = []
    field: FieldInfo | None = None
    annotation: object = root
    for step in loc:
        if step == "[key]":
            break
        if step in variants(annotation):
            annotation = variants(annotation)[str(step)]
            continue
        place.append(step)
        field, annotation = field_below(annotation, step)
    return Location(tuple(place), field, annotation)


def field_below(annotation: object, step: str | int) -> tuple[FieldInfo | None, object]:
    """The field one step below an annotation, and the annotation there; None if there is none."""
    if is_model(annotation):
        field = keys_of(annotation).get(str(step))
        if field is None:
            return None, None
        return field, bare_type(field.annotation)
    if get_origin(annotation) is dict:
        return None, bare_type(get_args(annotation)[1])
    if get_origin(annotation) is tuple:
        return None, bare_type(get_args(annotation)[0])
    return None, None


def marks_of(field: FieldInfo, kind: type[Mark]) -> list[Mark]:
    """The entries of this type in the annotation of a field."""
    return [entry for entry in field.metadata if isinstance(entry, kind)]


def marks_at(annotation: object, place: Place, kind: type[Mark]) -> list[Mark]:
    """The entries of this type that a key and the mappings above it declare, in any variant."""
    if not place:
        return []
    marks: list[Mark] = []
    models: list[object] = [*variants(annotation).values()]
    for model in models or [annotation]:
        field, below = field_below(model, place[0])
        marks += marks_of(field, kind) if field else []
        marks += marks_at(below, place[1:], kind)
    return list(dict.fromkeys(marks))


def keys_at(root: type[BaseModel], loc: Sequence[str | int]) -> list[str]:
    """The valid keys at `loc`; empty if there are none."""
    annotation = locate(root, loc).annotation
    return list(keys_of(annotation)) if is_model(annotation) else []


def key_path(place: Place) -> str:
    """The place in the form of `pulumi config set --path`, without the namespace."""
    text = ""
    for step in place:
        if isinstance(step, int) or "." in step:
            text += f"[{json.dumps(step)}]"
        else:
            text += f".{step}"
    return text.removeprefix(".")
