"""Builds the plugin's schema, from which Pulumi generates SDKs for other languages.

The arguments come from config/schema.py, and the outputs from `ClusterOutputs`. They keep the names
that the manual and the errors use. The SDK's analyzer would rename them, and cannot read unions.
"""

import ast
import inspect
from collections.abc import Sequence
from itertools import pairwise
from typing import Any, Literal, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

from etcd_cluster.components.outputs.cluster_outputs import ClusterOutputs
from etcd_cluster.config.late import may_be_late
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import (
    bare_type,
    description_of,
    is_model,
    keys_of,
    kind_of,
    variants,
)
from etcd_cluster.state.recorded import COMPONENT
from etcd_cluster.version import VERSION

Schema = dict[str, Any]
Keys = tuple[str, ...]  # from the top of the configuration
ANY_NAME = "*"  # in Keys, the name of an entry in a mapping
SSH_MEMBER = {"members": {ANY_NAME: {"kind": "ssh"}}}


def package_schema() -> Schema:
    """Return the package schema, whose only resource is `Cluster`."""
    types: Schema = {}
    arguments = _object([Configuration], (), types)
    outputs = _outputs()
    cluster = {
        "isComponent": True,
        "description": "A TLS-secured etcd cluster on VMs or existing hosts.",
        "inputProperties": arguments["properties"],
        "requiredInputs": [key for key in arguments["required"] if key != "name"],
        "properties": outputs,
        "required": list(outputs),
    }
    return {
        "name": NAMESPACE,
        "version": VERSION,
        "resources": {COMPONENT: cluster},
        "types": types,
        "language": {name: {"respectSchemaVersion": True} for name in ("go", "nodejs", "python")},
    }


def _object(models: Sequence[type[BaseModel]], keys: Keys, types: Schema) -> Schema:
    """Return one schema object type with the keys of all `models`, because Go has no unions."""
    fields_by_key: dict[str, list[FieldInfo]] = {}
    for model in models:
        for key, field in keys_of(model).items():
            fields_by_key.setdefault(key, []).append(field)
    properties = {}
    required = []
    for key, fields in fields_by_key.items():
        properties[key] = _property(fields, (*keys, key), types)
        if sum(field.is_required() for field in fields) == len(models):
            required.append(key)
    return {"type": "object", "properties": properties, "required": required}


def _property(fields: list[FieldInfo], keys: Keys, types: Schema) -> Schema:
    """Return the schema of a configuration key, as a string if its `fields` differ in type.

    The configuration also parses numbers from strings.
    """
    first, *others = [_field_type(field, keys, types) for field in fields]
    common = first if all(other == first for other in others) else _type(str, keys, types)
    descriptions = dict.fromkeys(map(_description, fields))
    return {**common, "description": "\n\n".join(descriptions)}


def _description(field: FieldInfo) -> str:
    annotation = bare_type(field.annotation)
    if get_origin(annotation) is tuple:
        annotation = bare_type(get_args(annotation)[0])
    if get_origin(annotation) is not Literal:
        return description_of(field)
    choices = ", ".join(f"`{choice}`" for choice in get_args(annotation))
    return f"{description_of(field)} Values: {choices}."


def _field_type(field: FieldInfo, keys: Keys, types: Schema) -> Schema:
    kind = kind_of(field)
    has_unit = kind is not None and kind.write is not str
    return _type(str if has_unit else field.annotation, keys, types)


def _type(annotation: object, keys: Keys, types: Schema) -> Schema:
    """Return the schema type of an argument, and add the object types it refers to to `types`.

    CRITICAL: every mapping is marked `plain`, which means that it cannot be an Output as a whole.
    If `members` were one Output, each member would depend on all machines, and all members would
    leave the cluster when one machine is replaced.
    """
    annotation = bare_type(annotation)
    models = [annotation] if is_model(annotation) else list(variants(annotation).values())
    plain = {"plain": not may_be_late(keys, SSH_MEMBER)}
    if models:
        token = f"{NAMESPACE}:index:{_type_name(keys)}"
        types[token] = _object(models, keys, types)
        return {"$ref": f"#/types/{token}", **plain}
    if get_origin(annotation) is dict:
        entry = _type(get_args(annotation)[1], (*keys, ANY_NAME), types)
        return {"type": "object", "additionalProperties": entry, **plain}
    if get_origin(annotation) is tuple:
        return {"type": "array", "items": _type(get_args(annotation)[0], keys, types), **plain}
    names: dict[object, str] = {bool: "boolean", int: "integer"}
    return {"type": names.get(annotation, "string"), **plain}


def _type_name(keys: Keys) -> str:
    """Return the type name for a configuration path, such as `MemberJump` for members.*.jump.

    User programs depend on these names, so they are not derived from class names.
    """
    path = "_".join(keys).replace(f"s_{ANY_NAME}", "")
    return path.title().replace("_", "")


def _outputs() -> Schema:
    descriptions = _attribute_docstrings(ClusterOutputs)
    return {
        name: {**_output_type(get_args(output)[0]), "description": descriptions[name]}
        for name, output in inspect.get_annotations(ClusterOutputs).items()
    }


def _output_type(annotation: object) -> Schema:
    if get_origin(annotation) is dict:
        return {"type": "object", "additionalProperties": _output_type(get_args(annotation)[1])}
    if get_origin(annotation) is list:
        return {"type": "array", "items": _output_type(get_args(annotation)[0])}
    return {"type": "string"} if annotation is str else {"$ref": "pulumi.json#/Any"}


def _attribute_docstrings(owner: type) -> dict[str, str]:
    """Return a class's attribute docstrings from its source, since Python discards them."""
    definition = ast.parse(inspect.getsource(owner)).body[0]
    docstrings = {}
    for pair in pairwise(ast.iter_child_nodes(definition)):
        match pair:
            case ast.AnnAssign(target=ast.Name(name)), ast.Expr(ast.Constant(str(text))):
                docstrings[name] = text
    return docstrings
