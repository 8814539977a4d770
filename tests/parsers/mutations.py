"""Seeded mutations of valid input, and the property that every parser has."""

import random
import re
import traceback
from collections.abc import Callable, Iterator
from typing import AnyStr

from tests.helpers.bounds import bound

SCALE = bound(quick=1, full=10)
BYTES = [b"\0", b"\1", b"\x7f", b"\x80", b"\xff", b"\xff" * 4, b"\0" * 4, b"\xff" * 8, b"\xc3"]
TOKENS = [
    *("", " ", "\n", "0", "-1", "1.5", "9" * 30, "x", "ä", "²", "\0", "\x1b", "\u2028", "null", "true", "2027-13-45"),
    *("[]", "{}", "[1]", "[[]]", "{a: 1}", '{"a": 1}', '"x"', '"\\ud800"', "*a", "&a", "!!int", "!!set", "? ", "<<"),
    *(":", ": ", "- ", "=", "'", '"', "/", "<", "<a/>", "[" * 600),
]
WORD = re.compile(r"[\w./-]+")
VALUE = re.compile(r"""(?<=: )[^\n,}]+|"[^"\n]*"|(?<==')[^']*|(?<==).*|(?<=>)[^<\n]+""")


def _mutate_bytes(data: bytes, chance: random.Random) -> bytes:
    used = [match.start() for match in re.finditer(rb"[^\0]", data)] or [0]  # most of a page is padding
    at = chance.choice(used) + chance.choice([0, 0, 0, 1, 2])
    new = chance.choice([chance.randbytes(1), chance.randbytes(1), chance.choice(BYTES)])
    match chance.randrange(10):
        case 0:
            return data[:at]
        case 1:
            return data[:at] + data[at + chance.randint(1, 8) :]
        case 2:
            return data[:at] + new + data[at:]
        case _:
            return data[:at] + new + data[at + len(new) :]


def _mutate_text(text: str, chance: random.Random) -> str:
    lines = text.splitlines(keepends=True) or [""]
    at = chance.randrange(len(lines))
    match chance.randrange(10):
        case 0:
            return text[: chance.randint(0, len(text))]
        case 1 | 2:
            return "".join(lines[:at] + lines[at + chance.choice([1, 1, 2, 4]) :])
        case 3:
            return "".join([*lines[:at], chance.choice(lines), *lines[at:]])
        case _:
            spans = [match.span() for match in chance.choice([WORD, VALUE]).finditer(text)]
            start, end = chance.choice(spans or [(0, 0)])
            return text[:start] + chance.choice(TOKENS) + text[end:]


def mutations[AnyStr: (bytes, str)](valid: AnyStr, count: int) -> Iterator[AnyStr]:
    """Yield copies of the input with one to three changes each. They are the same in every run."""
    chance = random.Random(1)  # noqa: S311
    mutate = _mutate_text if isinstance(valid, str) else _mutate_bytes
    for _ in range(count * SCALE):
        mutated = valid
        for _ in range(chance.choice([1, 1, 2, 3])):
            mutated = mutate(mutated, chance)
        yield mutated


def assert_no_traceback[AnyStr: (bytes, str)](
    parse: Callable[[AnyStr], object], valid: AnyStr, *errors: type[Exception], count: int = 300
) -> None:
    """Assert that `parse` accepts the valid input, and returns or raises one of `errors` for each mutation."""
    assert parse(valid)
    found = {}
    for mutated in mutations(valid, count):
        try:
            parse(mutated)
        except errors:
            pass
        except Exception as error:
            own = [frame for frame in traceback.extract_tb(error.__traceback__) if "/etcd_cluster/" in frame.filename]
            place = f"{own[-1].filename.rpartition('/')[2]}:{own[-1].lineno}" if own else "the test"
            found.setdefault(f"{type(error).__name__} in {place}", f"{error!r:.200} for {mutated!r:.2000}")
    assert not found, "\n".join(f"{kind}: {example}" for kind, example in found.items())
