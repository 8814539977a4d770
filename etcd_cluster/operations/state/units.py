"""Sizes and durations as people read them."""

MINUTE, HOUR, DAY = 60, 3600, 86400
KIB, MIB = 1 << 10, 1 << 20


def size_text(value: int | None) -> str:
    """Whole MiB, or KiB if it is less than one MiB; a dash if it is not known."""
    if value is None:
        return "-"
    return f"{value // KIB} KiB" if value < MIB else f"{value // MIB} MiB"


def duration_text(seconds: float | None) -> str:
    """The whole number of the largest unit that fits; a dash if it is not known."""
    if seconds is None:
        return "-"
    for unit, length in (("d", DAY), ("h", HOUR), ("min", MINUTE)):
        if seconds >= length:
            return f"{int(seconds // length)} {unit}"
    return f"{int(seconds)} s"
