"""Formats sizes and durations for display."""

MINUTE, HOUR, DAY = 60, 3600, 86400
KIB, MIB, GIB = 1 << 10, 1 << 20, 1 << 30


def size_text(value: int | None) -> str:
    """Format bytes as whole MiB, or as KiB below 1 MiB. Return "-" for None."""
    if value is None:
        return "-"
    return f"{value // KIB} KiB" if value < MIB else f"{value // MIB} MiB"


def duration_text(seconds: float | None) -> str:
    """Format seconds as a whole number of the largest unit that fits. Return "-" for None."""
    if seconds is None:
        return "-"
    for unit, length in (("d", DAY), ("h", HOUR), ("min", MINUTE)):
        if seconds >= length:
            return f"{int(seconds // length)} {unit}"
    return f"{int(seconds)} s"
