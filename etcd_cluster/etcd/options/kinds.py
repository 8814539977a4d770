"""Value types of etcd options: how user input is normalized, and how it is written for etcd."""

import re
from collections.abc import Callable
from typing import NamedTuple

from etcd_cluster.common.config_model import Malformed
from etcd_cluster.common.quantities import (
    BOOLEANS,
    DURATIONS,
    WHOLE_NUMBER,
    format_duration,
    nanoseconds,
    parse_duration,
)

Scalar = str | int | bool
ZERO = "0s"
HOST_AND_PORT = r"(?:[A-Za-z0-9._-]+|\[[0-9A-Fa-f:]+\]):[0-9]{1,5}"


class OptionKind(NamedTuple):
    """The functions that validate an option's value and convert it for etcd.yml."""

    normalize: Callable[[str], str]  # returns the canonical spelling, or raises Malformed
    for_file: Callable[[str], Scalar] = str


def number(least: int, most: int = 2**31 - 1) -> OptionKind:
    """Return the option type for an integer within these inclusive limits."""

    def normalize(text: str) -> str:
        fix = f"write a number from {least} to {most}"
        if not re.fullmatch(WHOLE_NUMBER, text):
            raise Malformed("is not a whole number", fix)
        if not least <= int(text) <= most:
            raise Malformed("is too small" if int(text) < least else "is too large", fix)
        return text

    return OptionKind(normalize, int)


def matching(pattern: str, wanted: str) -> OptionKind:
    """Return the option type for lower-cased text matching `pattern`; errors ask for `wanted`."""

    def normalize(text: str) -> str:
        text = ",".join(part.strip() for part in text.lower().split(","))
        if not re.fullmatch(pattern, text):
            raise Malformed("is not a valid value", f"write {wanted}")
        return text

    return OptionKind(normalize)


def _normalize_switch(text: str) -> str:
    spellings = BOOLEANS | {"1": True, "t": True, "0": False, "f": False}  # Go accepts these too
    if text.lower() not in spellings:
        raise Malformed("is neither true nor false", "write true or false")
    return str(spellings[text.lower()]).lower()


def _normalize_duration(text: str) -> str:
    return format_duration(parse_duration(text))


def _normalize_duration_or_zero(text: str) -> str:
    return ZERO if re.fullmatch("0 *(ms|s|m|h)?", text) else _normalize_duration(text)


def _as_nanoseconds(text: str) -> int:
    return 0 if text == ZERO else nanoseconds(parse_duration(text))


def _normalize_seconds(text: str) -> str:
    duration = parse_duration(f"{text}s" if text.isdigit() else text)
    if duration % DURATIONS["s"]:
        raise Malformed("is not a whole number of seconds", "write whole seconds")
    return format_duration(duration)


def _normalize_label(text: str) -> str:
    if not (text.isascii() and text.isprintable()):
        raise Malformed("is not one line of ASCII", "remove the other characters")
    return text


SWITCH = OptionKind(_normalize_switch, BOOLEANS.__getitem__)
DURATION = OptionKind(_normalize_duration, _as_nanoseconds)
DURATION_OR_ZERO = OptionKind(_normalize_duration_or_zero, _as_nanoseconds)
SECONDS = OptionKind(_normalize_seconds, lambda text: parse_duration(text) // DURATIONS["s"])
LABEL = OptionKind(_normalize_label)
ADDRESS = matching(HOST_AND_PORT, "a host and a port, such as localhost:4317")
# etcd panics at startup if an origin has no port.
ORIGINS = matching(
    rf"\*|https?://{HOST_AND_PORT}(,https?://{HOST_AND_PORT})*",
    "URLs with a port and without a path, such as https://example.org:443",
)
