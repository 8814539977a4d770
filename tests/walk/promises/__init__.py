"""The promises of the safety settings, which the walk checks after every command.

Each module has one promise: `check(before, after, outcome)` yields a sentence for each way in which it is broken.
"""

from collections.abc import Callable, Iterator
from functools import cache
from importlib import import_module
from pkgutil import iter_modules


@cache
def promise_checks() -> list[Callable[..., Iterator[str]]]:
    return [import_module(f"{__name__}.{module.name}").check for module in iter_modules(__path__)]
