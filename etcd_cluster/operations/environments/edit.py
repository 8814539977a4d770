"""Changes single values in the text of a YAML file. Every other character stays: comments, order, quotes, line ends."""

import json
import re
from collections.abc import Mapping, Sequence
from typing import Any

import yaml
from yaml.nodes import CollectionNode, MappingNode, Node, ScalarNode

Path = tuple[str, ...]  # the keys from the top of the file
PLAIN = re.compile(r"[\w./][\w./+@%:-]*[\w./+@%-]|\w")
BLOCKS = {"|", ">"}
LIKE_A_NUMBER = re.compile(r"[\d_]{19,}|[\d_.]+[eE][-+]?\d+|0\w+")  # programs read different values


class NotEditableError(Exception):
    """The file has a form in which a value cannot be changed alone."""


def edit_yaml(text: str, changes: Mapping[Path, str | None]) -> str:
    """The text with these values, where None removes a key; NotEditableError if this would change anything else."""
    try:
        new, wanted = text, _data(yaml.safe_load(text) or {})
        for path, value in changes.items():
            if _at(wanted, path) != value:
                new = _removed(new, path) if value is None else _set(new, path, value)
                _expect(wanted, path, value)
        if (
            _data(yaml.safe_load(new) or {}) == wanted
        ):  # it is not if places share a value: an alias, or a merge key
            return new
    except yaml.YAMLError:
        pass
    raise NotEditableError


def _data(loaded: object) -> Any:  # noqa: ANN401  mappings, lists and texts
    """What was loaded, with numbers as text, and nothing in two places."""
    if isinstance(loaded, dict):
        return {str(key): _data(value) for key, value in loaded.items()}
    if isinstance(loaded, list):
        return [_data(value) for value in loaded]
    return json.dumps(loaded) if isinstance(loaded, bool) else str(loaded)


def _at(data: Any, path: Path) -> Any:  # noqa: ANN401  a part of the data
    """The part of the data at this path; None if there is none."""
    for key in path:
        data = data.get(key) if isinstance(data, dict) else None
    return data


def _expect(data: dict[str, Any], path: Path, value: str | None) -> None:
    """Makes the same change in the data of the file."""
    *above, last = path
    chain = [data]
    for key in above:
        if not isinstance(chain[-1].get(key), dict):
            chain[-1][key] = {}
        chain.append(chain[-1][key])
    if value is not None:
        chain[-1][last] = value
        return
    for mapping, key in zip(reversed(chain), (last, *reversed(above)), strict=True):
        mapping.pop(key, None)
        if mapping:
            return


def _find(text: str, path: Path) -> list[tuple[MappingNode, int]]:
    """The mappings on the way to the path, each with the place of the next key in it. Ends where a key is missing."""
    found: list[tuple[MappingNode, int]] = []
    node: Node | None = yaml.compose(text, Loader=yaml.SafeLoader)
    for key in path:
        if not isinstance(node, MappingNode):
            break
        place = next((n for n, (one, _) in enumerate(node.value) if one.value == key), -1)
        found.append((node, place))
        if place < 0:
            break
        node = node.value[place][1]
    return found


def _set(text: str, path: Path, value: str) -> str:
    found = _find(text, path)
    if not found:
        raise NotEditableError
    mapping, place = found[-1]
    if place < 0:
        return _added(text, mapping, path[len(found) - 1 :], value)
    key, node = mapping.value[place]
    rest = path[len(found) :]
    start, end = node.start_mark.index, node.end_mark.index
    if isinstance(node, ScalarNode) and node.style not in BLOCKS and start < end:
        return f"{text[:start]}{_flow(rest, value) if rest else _scalar(value, node.style)}{text[end:]}"
    # The value is missing, or it has lines of its own.
    end = _end(node)
    line = "\n" if text[end - 1] == "\n" else ""
    return f"{text[: key.end_mark.index]}: {_flow(rest, value)}{line}{text[end:]}"


def _added(text: str, mapping: MappingNode, path: Path, value: str) -> str:
    """The text with a new last key in this mapping."""
    key, *rest = path
    entry = f"{_scalar(key, None)}: {_flow(rest, value)}"
    if not mapping.value:  # {}
        return f"{text[: mapping.start_mark.index]}{{{entry}}}{text[mapping.end_mark.index :]}"
    end = _end(mapping.value[-1][1])
    if mapping.flow_style:
        return f"{text[:end]}, {entry}{text[end:]}"
    newline = "\r\n" if "\r\n" in text else "\n"
    end = end - 1 if text[end - 1] == "\n" else _line_end(text, end)
    end -= text[end - 1] == "\r"
    return f"{text[:end]}{newline}{' ' * mapping.value[0][0].start_mark.column}{entry}{text[end:]}"


def _removed(text: str, path: Path) -> str:
    found = _find(text, path)
    if len(found) < len(path) or found[-1][1] < 0:
        return text
    while len(found) > 1 and len(found[-1][0].value) == 1:  # a mapping without keys has no meaning
        found.pop()
    mapping, place = found[-1]
    key, value = mapping.value[place]
    start, end = key.start_mark.index, _end(value)
    if mapping.flow_style:
        if place + 1 < len(mapping.value):
            end = mapping.value[place + 1][0].start_mark.index
        elif place:
            start = _end(mapping.value[place - 1][1])
    else:
        start -= key.start_mark.column
        end = end if text[end - 1] == "\n" else _line_end(text, end) + 1
    return text[:start] + text[end:]


def _end(node: Node) -> int:
    """Where the last value ends. PyYAML ends a mapping with indentation only at the next key, after comments."""
    if isinstance(node, CollectionNode) and not node.flow_style and node.value:
        last = node.value[-1]
        return _end(last[1] if isinstance(node, MappingNode) else last)
    return int(node.end_mark.index)


def _line_end(text: str, index: int) -> int:
    end = text.find("\n", index)
    return len(text) if end < 0 else end


def _flow(keys: Sequence[str], value: str) -> str:
    """The value, in a mapping for each of these keys."""
    if not keys:
        return _scalar(value, None)
    return f"{{{_scalar(keys[0], None)}: {_flow(keys[1:], value)}}}"


def _scalar(value: str, style: str | None) -> str:
    if style == "'":
        return "'" + value.replace("'", "''") + "'"
    plain = PLAIN.fullmatch(value) and not LIKE_A_NUMBER.fullmatch(value)
    plain = plain and isinstance(yaml.safe_load(value), str | int)  # no date, for example
    return value if style != '"' and plain else json.dumps(value, ensure_ascii=False)
