"""Looks up schema fields by key path. A `Place` is a key path in the form of a tuple."""

import types
from collections.abc import Sequence
from typing import Annotated, Literal, NamedTuple, TypeGuard, Union, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

from etcd_cluster.common.config_model import Kind
from etcd_cluster.config.namespace import Place


class Location(NamedTuple):
    """A key path in the configuration, with the schema's field and type for it."""

    place: Place
    field: FieldInfo | None
    annotation: object


def is_model(annotation: object) -> TypeGuard[type[BaseModel]]:
    """Return whether the annotation is a pydantic model."""
    return isinstance(annotation, type) and issubclass(annotation, BaseModel)


def is_container(annotation: object) -> bool:
    """Return whether values of this type are written as mappings or lists."""
    annotation = bare_type(annotation)
    if get_origin(annotation) in (dict, tuple):
        return True
    return is_model(annotation) or bool(variants(annotation))


def shorthand_of(annotation: object) -> str:
    """Return the word that users may write instead of a mapping, such as "all", or "" if none."""
    return getattr(annotation, "shorthand", "") if is_model(annotation) else ""


def _is_union(annotation: object) -> bool:
    return get_origin(annotation) in (Union, types.UnionType)


def bare_type(annotation: object) -> object:
    """Return the annotation without its metadata and without `| None`."""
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
    """Return the models of a tagged union by tag, or an empty dict for any other type."""
    if not _is_union(annotation):
        return {}
    by_tag = {}
    for model in map(bare_type, get_args(annotation)):
        if is_model(model):
            for tag in get_args(model.model_fields[tag_field(model)].annotation):
                by_tag[tag] = model
    return by_tag


def tag_field(model: type[BaseModel]) -> str:
    """Return the name of the field that selects the union variant: the first Literal field."""
    fields = model.model_fields
    return next(name for name in fields if get_origin(fields[name].annotation) is Literal)


def keys_of(model: type[BaseModel]) -> dict[str, FieldInfo]:
    """Return the fields of a model by configuration key."""
    return {field.alias or name: field for name, field in model.model_fields.items()}


def kind_of(field: FieldInfo) -> Kind | None:
    """Return the field's Kind (user-facing type name and formatter), or None if it has none."""
    return _first_kind(field.metadata) or _annotated_kind(field.annotation)


def description_of(field: FieldInfo) -> str:
    """Return the field's description, followed by the general advice for its type, if any."""
    kind = kind_of(field)
    return " ".join(filter(None, [field.description, kind.advice if kind else ""]))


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
    """Resolve the `loc` of a pydantic error to a Location, skipping the union tags in it."""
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
    """Return the field and type at the key or index `step` of an annotation. Each may be None."""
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


def marks_of[Mark](field: FieldInfo, kind: type[Mark]) -> list[Mark]:
    """Return the field's `Annotated` metadata entries that are instances of `kind`."""
    return [entry for entry in field.metadata if isinstance(entry, kind)]


def marks_at[Mark](annotation: object, place: Place, kind: type[Mark]) -> list[Mark]:
    """Return the `Annotated` metadata of type `kind` on the key at `place` and on its parents.

    `annotation` is the schema's root. All variants of a tagged union are searched.
    """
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
    """Return the keys that are valid in the mapping at `loc`, if any."""
    annotation = locate(root, loc).annotation
    return list(keys_of(annotation)) if is_model(annotation) else []
