"""Property values as Pulumi's protocol has them: JSON, with markers for secrets and unknown values."""

import re
from collections.abc import Iterable, Iterator
from typing import Any

from pulumi.runtime.rpc import UNKNOWN, _special_secret_sig, _special_sig_key

Properties = dict[str, Any]


def secret(value: object) -> object:
    return value if is_secret(value) else {_special_sig_key: _special_secret_sig, "value": value}


def is_secret(value: object) -> bool:
    return isinstance(value, dict) and value.get(_special_sig_key) == _special_secret_sig


def plain(value: Any) -> Any:
    """Return the value without the markers of secrets."""
    if is_secret(value):
        return plain(value["value"])
    if isinstance(value, dict):
        return {key: plain(item) for key, item in value.items()}
    return list(map(plain, value)) if isinstance(value, list) else value


def has_unknown(value: object) -> bool:
    if isinstance(value, dict | list):
        return any(map(has_unknown, value.values() if isinstance(value, dict) else value))
    return value == UNKNOWN


def differs_at(paths: Iterable[str], old: Properties, new: Properties) -> bool:
    """Return whether the properties differ below one of the paths, such as `disks[*].volumeId`."""
    for path in paths:
        steps = re.findall(r"[^.\[\]]+", path)
        if list(_values_at(plain(old), steps)) != list(_values_at(plain(new), steps)):
            return True
    return False


def _values_at(value: object, steps: list[str]) -> Iterator[object]:
    if not steps or not isinstance(value, dict | list):
        yield value
        return
    step, *rest = steps
    items = value if isinstance(value, dict) else {str(index): item for index, item in enumerate(value)}
    for key in sorted(items) if step == "*" else [step]:
        yield from _values_at(items.get(key), rest)
