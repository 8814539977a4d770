"""Changes single values in the text of a YAML file. Every other character stays.

`pulumi config set --path` needs no passphrase and keeps comments and quotes. But it writes the
whole file again, and `promote` has to give a difference that people can review. Pulumi 3.250:
- removes empty lines, and changes indentation and the blanks before comments;
- turns CRLF into LF and UTF-16 into UTF-8, and drops a byte order mark;
- expands aliases and merge keys, also below other keys, and adds a time to dates without quotes;
- leaves `{}` when it removes the last key of a mapping, and `auto_compaction: {}` is not valid;
- needs one command to set keys and another to remove keys, and overwrites the file in place,
  so an interrupted promotion leaves a part of the change.
"""

import json
import re
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import yaml
from yaml.nodes import CollectionNode, MappingNode, Node, ScalarNode

KeyPath = tuple[str, ...]  # the keys from the top of the file
NEEDS_NO_QUOTES = re.compile(r"[\w./][\w./+@%:-]*[\w./+@%-]|\w")
LIKE_A_NUMBER = re.compile(r"[\d_]{19,}|[\d_.]+[eE][-+]?\d+|0\w+")  # parsers disagree on these
BLOCK_STYLES = {"|", ">"}
MISSING = -1


class NotEditableError(Exception):
    """The file is written in a way that prevents changing one value in isolation."""


class _Entry(NamedTuple):
    """A mapping of the file, and the position of a key in it."""

    mapping: MappingNode
    position: int  # MISSING if the mapping does not have the key


def edit_yaml(text: str, changes: Mapping[KeyPath, str | None]) -> str:
    """Return the YAML text with `changes` applied. A value of None removes the key.

    Raise NotEditableError if anything else would change.
    """
    try:
        expected = _load_data(text)
        for path, value in changes.items():
            if _value_at(expected, path) == value:
                continue
            if value is None:
                text = _remove_key(text, path)
                _remove_from_data(expected, path)
            else:
                text = _set_value(text, path, value)
                _set_in_data(expected, path, value)
        actual = _load_data(text)
    except yaml.YAMLError:
        raise NotEditableError from None
    if actual != expected:  # an alias or a merge key shares the value
        raise NotEditableError
    return text


# The same changes on the parsed data, used to verify the edited text.


def _load_data(text: str) -> Any:  # noqa: ANN401  mappings, lists and texts
    return _copy_with_texts(yaml.safe_load(text) or {})


def _copy_with_texts(loaded: object) -> object:
    """Deep-copy loaded YAML, converting scalars to strings and unsharing aliased values."""
    if isinstance(loaded, dict):
        return {str(key): _copy_with_texts(value) for key, value in loaded.items()}
    if isinstance(loaded, list):
        return [_copy_with_texts(value) for value in loaded]
    if isinstance(loaded, bool):
        return json.dumps(loaded)
    return str(loaded)


def _value_at(data: object, path: KeyPath) -> object:
    for key in path:
        if not isinstance(data, dict):
            return None
        data = data.get(key)
    return data


def _set_in_data(data: dict[str, Any], path: KeyPath, value: str) -> None:
    *parents, last = path
    for key in parents:
        if not isinstance(data.get(key), dict):
            data[key] = {}
        data = data[key]
    data[last] = value


def _remove_from_data(data: dict[str, Any], path: KeyPath) -> None:
    """Remove an existing key, and any parent mappings that become empty."""
    key, rest = path[0], path[1:]
    if rest:
        _remove_from_data(data[key], rest)
    if not rest or not data[key]:
        del data[key]


# The changes in the text.


def _entries_on_path(text: str, path: KeyPath) -> list[_Entry]:
    """Follow `path` through the YAML text, returning each key's parent mapping and index in it.

    A missing key ends the list with the index MISSING. The list also ends early at a value that is
    not a mapping.
    """
    entries = []
    node: Node | None = yaml.compose(text, Loader=yaml.SafeLoader)
    for key in path:
        if not isinstance(node, MappingNode):
            break
        keys = [key_node.value for key_node, _ in node.value]
        if key not in keys:
            entries.append(_Entry(node, MISSING))
            break
        position = keys.index(key)
        entries.append(_Entry(node, position))
        node = node.value[position][1]
    return entries


def _set_value(text: str, path: KeyPath, value: str) -> str:
    entries = _entries_on_path(text, path)
    if not entries:
        raise NotEditableError
    mapping, position = entries[-1]
    if position == MISSING:
        return _append_key(text, mapping, path[len(entries) - 1 :], value)
    key, node = mapping.value[position]
    missing_keys = path[len(entries) :]
    start, end = node.start_mark.index, node.end_mark.index
    if isinstance(node, ScalarNode) and node.style not in BLOCK_STYLES and start < end:
        style = None if missing_keys else node.style
        return text[:start] + _format_value(missing_keys, value, style) + text[end:]
    # The value is missing, or it has lines of its own.
    end = _value_end(node)
    replacement = f": {_format_value(missing_keys, value)}"
    if text[end - 1] == "\n":
        replacement += "\n"
    return text[: key.end_mark.index] + replacement + text[end:]


def _append_key(text: str, mapping: MappingNode, path: KeyPath, value: str) -> str:
    entry = f"{_format_scalar(path[0])}: {_format_value(path[1:], value)}"
    if not mapping.value:  # {}
        start, end = mapping.start_mark.index, mapping.end_mark.index
        return f"{text[:start]}{{{entry}}}{text[end:]}"
    end = _value_end(mapping.value[-1][1])
    if mapping.flow_style:
        return f"{text[:end]}, {entry}{text[end:]}"
    end = _last_line_end(text, end)
    if text[end - 1] == "\r":
        end -= 1
    newline = "\r\n" if "\r\n" in text else "\n"
    first_key = mapping.value[0][0]
    indentation = " " * first_key.start_mark.column
    return f"{text[:end]}{newline}{indentation}{entry}{text[end:]}"


def _remove_key(text: str, path: KeyPath) -> str:
    entries = _entries_on_path(text, path)
    if len(entries) < len(path) or entries[-1].position == MISSING:
        return text
    # A mapping without keys has no meaning, so it is removed with its last key.
    while len(entries) > 1 and len(entries[-1].mapping.value) == 1:
        entries.pop()
    mapping, position = entries[-1]
    key, value = mapping.value[position]
    start, end = key.start_mark.index, _value_end(value)
    if not mapping.flow_style:
        start -= key.start_mark.column
        end = _last_line_end(text, end) + 1
    elif position + 1 < len(mapping.value):  # with the comma after it
        end = mapping.value[position + 1][0].start_mark.index
    elif position > 0:  # with the comma before it
        start = _value_end(mapping.value[position - 1][1])
    return text[:start] + text[end:]


def _value_end(node: Node) -> int:
    """Return the index where the value ends, without the trailing comments that PyYAML includes."""
    if not isinstance(node, CollectionNode) or node.flow_style or not node.value:
        return int(node.end_mark.index)
    if isinstance(node, MappingNode):
        return _value_end(node.value[-1][1])
    return _value_end(node.value[-1])


def _last_line_end(text: str, value_end: int) -> int:
    """Return the index of the newline that ends a value's last line, or else the text's length."""
    index = text.find("\n", value_end - 1)
    return len(text) if index < 0 else index


def _format_value(keys: Sequence[str], value: str, style: str | None = None) -> str:
    """Format the value, nested in one flow mapping for each of `keys`."""
    text = _format_scalar(value, style)
    for key in reversed(keys):
        text = f"{{{_format_scalar(key)}: {text}}}"
    return text


def _format_scalar(value: str, style: str | None = None) -> str:
    """Quote the value in `style`. Without a style, quote it only if necessary."""
    if style == "'":
        return "'" + value.replace("'", "''") + "'"
    if _is_ambiguous(value) or style == '"':
        return json.dumps(value, ensure_ascii=False)
    return value


def _is_ambiguous(value: str) -> bool:
    if not NEEDS_NO_QUOTES.fullmatch(value) or LIKE_A_NUMBER.fullmatch(value):
        return True
    return not isinstance(yaml.safe_load(value), str | int)  # a date, for example
