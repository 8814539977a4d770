"""Length limits for keys, strings and lists. They are checked first, to protect later checks."""

from collections.abc import Iterator, Mapping

from etcd_cluster.config.errors import LONGEST_VALUE, Violation
from etcd_cluster.config.namespace import Place, key_path

LONGEST_KEY = 253  # a member can have the name of its host
LONGEST_TEXT = 65_536  # enough for every private key, and for a URL with a token
LONGEST_PATH = 4096  # PATH_MAX on Linux
LONGEST_BUNDLE = 1_048_576  # enough for all CAs that a distribution trusts
MOST_ENTRIES = 1000  # of a list or a mapping
MOST_LEVELS = 20  # of nested mappings and lists
MOST_GATEWAY_CLIENTS = 100  # each run tries their passwords, which etcd checks with bcrypt
MOST_CLIENTS = 500  # each one has four resources, which every run registers
CLIENTS = {("clients",), ("certificates", "clients")}
LONGEST = {  # by the last part of the key
    "archive": LONGEST_PATH,
    "bridge": LONGEST_PATH,
    "company_folder": LONGEST_PATH,
    "directory": LONGEST_PATH,
    "from": LONGEST_PATH,
    "metrics_textfile": LONGEST_PATH,
    "network": LONGEST_PATH,
    "pool": LONGEST_PATH,
    "store": LONGEST_PATH,
    "ca": LONGEST_BUNDLE,
}


def depth_violations(raw: Mapping[str, object]) -> Iterator[Violation]:
    """Yield an error for each top-level key whose value is nested too deeply to be read."""
    for key, value in raw.items():
        if _is_deeper(value, MOST_LEVELS):
            problem = "has too many levels of mappings and lists"
            yield _violation(key[:LONGEST_VALUE], problem, MOST_LEVELS)


def _is_deeper(value: object, levels: int) -> bool:
    if not isinstance(value, Mapping | list):
        return False
    entries = value.values() if isinstance(value, Mapping) else value
    return not levels or any(_is_deeper(entry, levels - 1) for entry in entries)


def length_violations(value: object, place: Place = ()) -> Iterator[Violation]:
    """Yield an error for each key, string, list or mapping in `value` that is too long."""
    most = MOST_CLIENTS if place in CLIENTS else MOST_ENTRIES
    if isinstance(value, str):
        limit = LONGEST.get(str(place[-1]), LONGEST_TEXT)
        if len(value) > limit:
            yield _violation(key_path(place), f"has {len(value):,} characters", limit)
    elif place and isinstance(value, Mapping | list) and len(value) > most:
        yield _violation(key_path(place), f"has {len(value):,} entries", most)
    elif isinstance(value, Mapping):
        for key, inner in value.items():
            yield from _entry_violations(str(key), inner, place)
    elif isinstance(value, list):
        for index, inner in enumerate(value):
            yield from length_violations(inner, (*place, index))


def _entry_violations(key: str, value: object, place: Place) -> Iterator[Violation]:
    if len(key) <= LONGEST_KEY:
        yield from length_violations(value, (*place, key))
    elif place:
        yield _violation(key_path(place), f"has a key of {len(key):,} characters", LONGEST_KEY)
    else:
        yield _violation(
            f"{key[:LONGEST_VALUE]}...", f"is a key of {len(key):,} characters", LONGEST_KEY
        )


def _violation(key: str, problem: str, limit: int) -> Violation:
    return Violation(key=key, value=None, problem=problem, fix=f"write at most {limit:,}")
