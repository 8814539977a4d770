"""Parses and formats values with a unit: sizes such as `2GiB`, durations such as `100ms`."""

import re
from datetime import timedelta
from fractions import Fraction
from functools import partial
from typing import Annotated

from etcd_cluster.common.config_model import Kind, Malformed, file_validator

SIZES = {"B": 1, "KiB": 1024, "MiB": 1024**2, "GiB": 1024**3, "TiB": 1024**4}
DURATIONS = {
    "ms": timedelta(milliseconds=1),
    "s": timedelta(seconds=1),
    "m": timedelta(minutes=1),
    "h": timedelta(hours=1),
    "d": timedelta(days=1),
}
MAXIMUM = timedelta(days=36500)
LARGEST = 1024 * SIZES["TiB"]

# In YAML 1.2, `yes` is text.
BOOLEANS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
WHOLE_NUMBER = "0|-?[1-9][0-9]{0,17}"  # rejects 010, which could be read as octal
NUMBER = r"\d{1,16}(?:\.\d{1,2})?"  # with three decimals, 1.500 could be 1500
# The unit in SIZES or DURATIONS for each spelling. Sizes are read in lower case.
BINARY = {
    "": "B", "b": "B", "bytes": "B",
    "ki": "KiB", "kib": "KiB",
    "mi": "MiB", "mib": "MiB",
    "gi": "GiB", "gib": "GiB",
    "ti": "TiB", "tib": "TiB",
}  # fmt: skip
DECIMAL = {
    "k": "KiB", "kb": "KiB",
    "m": "MiB", "mb": "MiB",
    "g": "GiB", "gb": "GiB",
    "t": "TiB", "tb": "TiB",
}  # fmt: skip
TIMES = {
    "ms": "ms", "msec": "ms", "msecs": "ms",
    "s": "s", "sec": "s", "secs": "s", "second": "s", "seconds": "s",
    "m": "m", "min": "m", "mins": "m", "minute": "m", "minutes": "m",
    "h": "h", "hr": "h", "hrs": "h", "hour": "h", "hours": "h",
    "d": "d", "day": "d", "days": "d",
}  # fmt: skip
TIME = rf"({NUMBER}) *({'|'.join(TIMES)})(?![a-z]) *"


def parse_size(value: object, whole: str = "B") -> int:
    """Return the number of bytes for a size such as `1536KiB`, or for a plain byte count.

    Raise Malformed for other text, zero, a size larger than any disk, a size that is not a multiple
    of the unit `whole`, or an ambiguous size such as `2G`.
    """
    match = re.fullmatch(rf"({NUMBER}) *([A-Za-z]*)", _text(value))
    if match is None or match[2].lower() not in BINARY | DECIMAL:
        fix = f'write a number and a unit ({", ".join(SIZES)}), such as "2GiB"'
        raise Malformed("is not a size", fix)
    number = match[1]
    spelling = match[2].lower()
    _refuse_two_meanings(number, spelling, whole)
    size = Fraction(number) * SIZES[BINARY[spelling]]
    if size == 0:
        raise Malformed("is zero", 'write a larger size, such as "2GiB"')
    if size > LARGEST:
        raise Malformed("is larger than any disk", f"write {format_size(LARGEST)} or less")
    if size % SIZES[whole]:
        fix = f'write the size in {whole}, such as "4{whole}"'
        raise Malformed(f"is not a whole number of {whole}", fix)
    return int(size)


def _refuse_two_meanings(number: str, spelling: str, whole: str) -> None:
    """Raise Malformed for an ambiguous size: a unit such as `GB`, or no unit below 1 MiB."""
    if spelling in DECIMAL:
        unit = DECIMAL[spelling]
        binary = f"{number}{unit}"
        power = list(SIZES).index(unit)
        decimal = int(Fraction(number) * 1000**power)
        fix = f"write {binary}"
        if decimal % SIZES[whole] == 0:
            fix += f", or {decimal}B"
        raise Malformed(f"has two meanings, {binary} and {decimal} bytes", fix)
    if not spelling and 0 < Fraction(number) < SIZES["MiB"]:
        choices = [number + unit for unit in ("B", "MiB", "GiB") if SIZES[unit] >= SIZES[whole]]
        raise Malformed("is not a size, because it has no unit", f"write {' or '.join(choices)}")


def format_size(size: int) -> str:
    """Format a number of bytes in the largest unit that represents it exactly."""
    unit = next(unit for unit in reversed(SIZES) if size % SIZES[unit] == 0)
    return f"{size // SIZES[unit]}{unit}"


def parse_duration(value: object) -> timedelta:
    """Parse a duration such as `100ms` or `1h30m`.

    Raise Malformed for other text, zero, or more than a century.
    """
    text = _text(value)
    if re.fullmatch(NUMBER, text) and float(text):
        choices = " or ".join(text + unit for unit in DURATIONS)
        raise Malformed("is not a duration, because it has no unit", f"write {choices}")
    if re.fullmatch(rf"({TIME})+", text) is None:
        fix = f'write a number and a unit ({", ".join(DURATIONS)}), such as "8h"'
        raise Malformed("is not a duration", fix)
    total = Fraction(0)  # milliseconds
    for number, spelling in re.findall(TIME, text):
        total += Fraction(number) * milliseconds(DURATIONS[TIMES[spelling]])
    if total == 0:
        raise Malformed("is zero", 'write a longer duration, such as "8h"')
    if total > milliseconds(MAXIMUM):
        raise Malformed("is longer than a century", "write a shorter duration")
    if total.denominator > 1:
        raise Malformed("is not a whole number of milliseconds", "write whole milliseconds")
    return timedelta(milliseconds=int(total))


def _text(value: object) -> str:
    """Return a string or number as stripped text, and an empty string for anything else."""
    return str(value).strip() if isinstance(value, str | int | float) else ""


def format_duration(duration: timedelta) -> str:
    """Format a duration in the largest unit that represents it exactly."""
    unit = next(unit for unit in reversed(DURATIONS) if duration % DURATIONS[unit] == timedelta(0))
    return f"{duration // DURATIONS[unit]}{unit}"


def milliseconds(duration: timedelta) -> int:
    """Return the duration in whole milliseconds."""
    return duration // timedelta(milliseconds=1)


def nanoseconds(duration: timedelta) -> int:
    """Return the duration in nanoseconds, the only form etcd.yml accepts for most durations."""
    return milliseconds(duration) * 1_000_000


def _parse_mebibytes(text: object) -> int:
    return parse_size(text, "MiB") // SIZES["MiB"]


def _parse_gibibytes(text: object) -> int:
    return parse_size(text, "GiB") // SIZES["GiB"]


def _parse_seconds(text: object) -> float:
    return parse_duration(text).total_seconds()


def _parse_days(text: object) -> timedelta:
    duration = parse_duration(text)
    if duration % DURATIONS["d"]:
        raise Malformed(
            "is not a whole number of days", 'write the duration in days, such as "365d"'
        )
    return duration


def _format_mebibytes(count: int) -> str:
    return format_size(count * SIZES["MiB"])


def _format_gibibytes(count: int) -> str:
    return format_size(count * SIZES["GiB"])


def _format_seconds(count: float) -> str:
    return format_duration(timedelta(seconds=count))


_size_kind = partial(Kind, "size", parse_public=parse_size)
_duration_kind = partial(Kind, "duration", parse_public=parse_duration)
Size = Annotated[int, file_validator(parse_size), _size_kind(format_size)]
Mebibytes = Annotated[int, file_validator(_parse_mebibytes), _size_kind(_format_mebibytes)]
Gibibytes = Annotated[int, file_validator(_parse_gibibytes), _size_kind(_format_gibibytes)]
Duration = Annotated[timedelta, file_validator(parse_duration), _duration_kind(format_duration)]
Days = Annotated[timedelta, file_validator(_parse_days), _duration_kind(format_duration)]
Seconds = Annotated[float, file_validator(_parse_seconds), _duration_kind(_format_seconds)]
