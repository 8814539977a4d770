"""Finds the functions of components/ that build an error for the user, in the source and while they run.

A site is written as PATH:FUNCTION, with the path below components/ and the innermost function.
"""

import ast
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import CodeType

from tests.helpers.sources import PROJECT, parse_file

COMPONENTS = (PROJECT / "components").resolve()
BUILDER = re.compile(r"[A-Z]\w*Error|Refusal|refusal|run_error|report_error|unsupported_sdk")
NOT_FOR_USERS = {"ValueError", "AttributeError"}  # they mean a bug, or a caller converts them
DEFINITIONS = COMPONENTS / "engine/messages.py"
TOOL = 4  # an ID of sys.monitoring that no debugger or profiler has reserved


def all_sites() -> set[str]:
    files = (file for file in COMPONENTS.rglob("*.py") if file != DEFINITIONS)
    return {_site(file, name) for file in files for name in _builders_below(parse_file(file), "<module>")}


@contextmanager
def recorded_sites() -> Iterator[set[str]]:
    """Collect the sites that build an error in this context."""
    sites: set[str] = set()

    def note_call(code: CodeType, _offset: int, called: object, _argument: object) -> object:
        if "/components/" not in code.co_filename or not _is_builder(str(getattr(called, "__name__", ""))):
            return sys.monitoring.DISABLE
        if (file := Path(code.co_filename).resolve()).is_relative_to(COMPONENTS):
            sites.add(_site(file, code.co_name))
        return None

    sys.monitoring.use_tool_id(TOOL, "refusals")
    sys.monitoring.register_callback(TOOL, sys.monitoring.events.CALL, note_call)
    sys.monitoring.set_events(TOOL, sys.monitoring.events.CALL)
    try:
        yield sites
    finally:
        sys.monitoring.set_events(TOOL, 0)
        sys.monitoring.free_tool_id(TOOL)


def _builders_below(node: ast.AST, function: str) -> Iterator[str]:
    if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
        function = node.name
    if isinstance(node, ast.Call) and _is_builder(ast.unparse(node.func).rpartition(".")[2]):
        yield function
    for child in ast.iter_child_nodes(node):
        yield from _builders_below(child, function)


def _is_builder(name: str) -> bool:
    return bool(BUILDER.fullmatch(name)) and name not in NOT_FOR_USERS


def _site(file: Path, function: str) -> str:
    return f"{file.relative_to(COMPONENTS)}:{function}"
