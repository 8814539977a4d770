"""The outputs of another stack, from its backend or from a file of `pulumi stack output --json`."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from etcd_cluster.config.stack_names import is_outputs_file
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.text_file import read_text_file


def read_outputs(source: str) -> Mapping[str, Any]:
    """The outputs of this stack, or in this file. Needs no passphrase."""
    if is_outputs_file(source):
        return read_outputs_file(source)
    return export.stack_outputs(export.export_stack(source, secrets=False))


def read_outputs_file(name: str) -> Mapping[str, Any]:
    """The outputs in this file."""
    try:
        text, _ = read_text_file(Path(name))
        content = json.loads(text.removeprefix("\ufeff"))
    except ValueError:
        content = None
    if not isinstance(content, dict):
        raise OperationError(
            f"{name} does not have the outputs of a stack as JSON. "
            f"Write it where the stack can be reached: pulumi stack output --json > {name}"
        )
    return content
