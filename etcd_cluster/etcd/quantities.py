"""Values with a unit: sizes such as `2GiB`, durations such as `100ms`."""

import re
from datetime import timedelta
from fractions import Fraction
from typing import Annotated

from etcd_cluster.etcd.model import Kind, Malformed, file_validator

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

NUMBER = r"\d{1,16}(?:\.\d{1,2})?"  # with three decimals, 1.500 could be 1500
BINARY = {word: unit for unit in SIZES for word in (unit.lower(), unit[:2].lower())} | {
    "": "B",
    "bytes": "B",
}
DECIMAL = {
    word: unit
    for unit in ("KiB", "MiB", "GiB", "TiB")
    for word in (unit[0].lower(), f"{unit[0].lower()}b")
}
TIMES = {
    "msec": "ms",
    "sec": "s",
    "second": "s",
    "min": "m",
    "minute": "m",
    "hr": "h",
    "hour": "h",
    "day": "d",
}
TIMES |= {f"{word}s": unit for word, unit in TIMES.items()} | {unit: unit for unit in DURATIONS}
TIME = rf"({NUMBER}) *({'|'.join(TIMES)})(?![a-z]) *"


def parse_size(value: object, whole: str = "B") -> int:
    """Bytes, from text such as `1536KiB` or from a number of bytes; Malformed if they are no multiple of `whole`.

    Malformed also for other text, zero, a size that no disk has, and a value with two meanings, such as `2G`.
    """
    match = re.fullmatch(rf"({NUMBER}) *([A-Za-z]*)", _text(value))
    word = match[2].lower() if match else ""
    if match is None or word not in BINARY | DECIMAL:
        raise Malformed(
            "is not a size", f'write a number and a unit ({", ".join(SIZES)}), such as "2GiB"'
        )
    _refuse_two_meanings(match[1], word, whole)
    size = Fraction(match[1]) * SIZES[BINARY[word]]
    if size == 0:
        raise Malformed("is zero", 'write a larger size, such as "2GiB"')
    if size > LARGEST:
        raise Malformed("is larger than any disk", f"write {format_size(LARGEST)} or less")
    if size % SIZES[whole]:
        raise Malformed(
            f"is not a whole number of {whole}", f'write the size in {whole}, such as "4{whole}"'
        )
    return int(size)


def _refuse_two_meanings(number: str, word: str, whole: str) -> None:
    """Malformed for a decimal unit, which many programs read as binary, and for a few bytes without a unit."""
    if word in DECIMAL:
        binary = f"{number}{DECIMAL[word]}"
        decimal = int(Fraction(number) * 1000 ** list(SIZES).index(DECIMAL[word]))
        also = "" if decimal % SIZES[whole] else f", or {decimal}B"
        raise Malformed(f"has two meanings, {binary} and {decimal} bytes", f"write {binary}{also}")
    if not word and 0 < Fraction(number) < SIZES["MiB"]:
        units = (unit for unit in ("B", "MiB", "GiB") if SIZES[unit] >= SIZES[whole])
        raise Malformed(
            "is not a size, because it has no unit",
            f"write {' or '.join(number + one for one in units)}",
        )


def format_size(size: int) -> str:
    """The shortest text that `parse_size` reads as this number of bytes."""
    unit = next(unit for unit in reversed(SIZES) if size % SIZES[unit] == 0)
    return f"{size // SIZES[unit]}{unit}"


def parse_duration(value: object) -> timedelta:
    """A duration, from text such as `100ms` or `1h30m`; Malformed for other text, zero, or more than a century."""
    text = _text(value)
    if re.fullmatch(NUMBER, text) and float(text):
        units = " or ".join(text + unit for unit in DURATIONS)
        raise Malformed("is not a duration, because it has no unit", f"write {units}")
    if re.fullmatch(rf"({TIME})+", text) is None:
        raise Malformed(
            "is not a duration", f'write a number and a unit ({", ".join(DURATIONS)}), such as "8h"'
        )
    parts = re.findall(TIME, text)
    total = sum(
        (Fraction(number) * milliseconds(DURATIONS[TIMES[unit]]) for number, unit in parts),
        Fraction(0),
    )
    if total == 0:
        raise Malformed("is zero", 'write a longer duration, such as "8h"')
    if total > milliseconds(MAXIMUM):
        raise Malformed("is longer than a century", "write a shorter duration")
    if total.denominator > 1:
        raise Malformed("is not a whole number of milliseconds", "write whole milliseconds")
    return timedelta(milliseconds=int(total))


def _text(value: object) -> str:
    """Text or a number as it is written; empty for anything else."""
    return str(value).strip() if isinstance(value, str | int | float) else ""


def format_duration(duration: timedelta) -> str:
    """The shortest text that `parse_duration` reads as this duration."""
    unit = next(unit for unit in reversed(DURATIONS) if duration % DURATIONS[unit] == timedelta(0))
    return f"{duration // DURATIONS[unit]}{unit}"


def milliseconds(duration: timedelta) -> int:
    """The duration in whole milliseconds."""
    return duration // timedelta(milliseconds=1)


def nanoseconds(duration: timedelta) -> int:
    """The duration in nanoseconds: etcd's configuration file accepts most durations only in this form."""
    return milliseconds(duration) * 1_000_000


def mebibytes(text: object) -> int:
    """Whole MiB, from a size; Malformed for anything else."""
    return parse_size(text, "MiB") // SIZES["MiB"]


def gibibytes(text: object) -> int:
    """Whole GiB, from a size; Malformed for anything else."""
    return parse_size(text, "GiB") // SIZES["GiB"]


def seconds(text: object) -> float:
    """Seconds, from a duration; Malformed for anything else."""
    return parse_duration(text).total_seconds()


def days(text: object) -> timedelta:
    """A duration of whole days; Malformed for anything else."""
    duration = parse_duration(text)
    if duration % DURATIONS["d"]:
        raise Malformed(
            "is not a whole number of days", 'write the duration in days, such as "365d"'
        )
    return duration


def _seconds(value: float) -> str:
    return format_duration(timedelta(seconds=value))


Size = Annotated[int, file_validator(parse_size), Kind("size", format_size)]
Mebibytes = Annotated[
    int, file_validator(mebibytes), Kind("size", lambda mib: format_size(mib * SIZES["MiB"]))
]
Gibibytes = Annotated[
    int, file_validator(gibibytes), Kind("size", lambda gib: format_size(gib * SIZES["GiB"]))
]
Duration = Annotated[timedelta, file_validator(parse_duration), Kind("duration", format_duration)]
Days = Annotated[timedelta, file_validator(days), Kind("duration", format_duration)]
Seconds = Annotated[float, file_validator(seconds), Kind("duration", _seconds)]
