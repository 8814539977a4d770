"""Another spelling of a value gives the same cluster, so it changes no file on a host and restarts no member."""

import json
from collections.abc import Iterator
from contextlib import suppress
from typing import Any, get_args, get_origin

import pytest
from pydantic import TypeAdapter, ValidationError

from etcd_cluster.config.parse import parse
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import is_model
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.etcd.files import settings_files
from tests.config.fixtures import HERE, FakeFiles, stack_file

FULL = stack_file(HERE / "accepted" / "six_on_two_hypervisors.yaml")
MIXED_CASE = "aB" * 32

# Path of a key, its value in the usual spelling, and other spellings
SPELLINGS: list[tuple[str, Any, list[Any]]] = [
    ("release.version", "3.5.35", ["v3.5.35", " 3.5.35 "]),
    ("release.downgrade", "3.5", [3.5]),
    (
        "release.sha256",
        "ab" * 32,
        [MIXED_CASE, f"sha256:{MIXED_CASE}", f"SHA256={MIXED_CASE}", f"{'ab' * 32}  a.tar.gz"],
    ),
    ("settings.quota", "2GiB", ["2Gi", "2 GiB", "2gib", "2048MiB", 2147483648, "2147483648", "2147483648 bytes"]),
    ("settings.quota", "1536MiB", ["1.5GiB", "1.50 Gi"]),
    ("machine.memory", "16GiB", ["16Gi", 17179869184]),
    ("machine.data_disk", "40GiB", ["40 Gi", "42949672960"]),
    ("settings.heartbeat_interval", "250ms", ["250 ms", "0.25s"]),
    ("settings.corrupt_check_time", "90m", ["1h30m", "1h 30min", "1h30m0s", "1.5h", "90 minutes"]),
    ("certificates.leaf.validity", "90d", ["90 days", "2160h"]),
    ("limits.boot", "2m", ["120 sec"]),
    ("machine.vcpus", 4, ["4", " 4 "]),
    ("settings.max_wals", 8, ["8"]),
    ("pause_after", 2, ["2"]),
    ("probe", True, ["true", "True", "yes", "on"]),
    ("settings.compact_hash_check", False, ["false", "FALSE", "no", "off "]),
    ("settings.log_level", "warn", ["WARN", "warn "]),
    ("members.metal.kind", "ssh", ["SSH"]),
    ("settings.auto_compaction.mode", "revision", ["Revision"]),
    ("certificates.clients", ["prometheus"], ["prometheus", " prometheus "]),
    (
        "client_networks",
        ["10.0.0.0/8", "192.0.2.0/24"],
        ["10.0.0.0/8,192.0.2.0/24", "10.0.0.0/255.0.0.0, 192.0.2.0/24"],
    ),
    ("certificates.names", [], ["", None]),
    ("clients.app.access.write", ["/ldap/dc=example,dc=org/"], ["/ldap/dc=example,dc=org/"]),
    ("clients.app.access.read", ["/a/,/b/"], [" /a/,/b/"]),
    ("adopt_without", ["O=Example, Inc."], ["O=Example, Inc."]),
    ("preflight", {}, ["", None]),
    ("machine.user", "operator", [" operator "]),
    ("members.left-1.address", "192.0.2.11", ["192.0.2.11/25", "192.0.2.11/255.255.255.128"]),
    ("members.left-1.mac", "52:54:00:00:0a:11", ["52-54-00-00-0A-11", "5254.0000.0a11", "525400000A11"]),
]


def with_value(raw: dict[str, Any], key: str, value: object) -> dict[str, Any]:
    first, *below = key.split(".")
    return {**raw, first: with_value(raw.get(first, {}), ".".join(below), value) if below else value}


def rendered(raw: dict[str, Any]) -> list[dict[str, str]]:
    spec = parse(raw, files=FakeFiles())
    return [settings_files(spec.settings, member, spec.version) for member in spec.etcd_members]


@pytest.mark.parametrize(
    ("key", "usual", "other"), [(key, usual, other) for key, usual, others in SPELLINGS for other in others]
)
def test_another_spelling_gives_the_same_cluster(key: str, usual: object, other: object) -> None:
    same, expected = with_value(FULL, key, other), with_value(FULL, key, usual)
    first, second = parse(same, files=FakeFiles()), parse(expected, files=FakeFiles())
    assert (first, first.configuration) == (second, second.configuration)


def test_other_spellings_of_all_values_at_once_change_no_file_of_a_member() -> None:
    usually, otherwise = FULL, FULL
    for key, usual, others in SPELLINGS:
        usually, otherwise = with_value(usually, key, usual), with_value(otherwise, key, others[0])
    assert usually != otherwise
    assert rendered(usually) == rendered(otherwise)


def list_entries(annotation: object) -> Iterator[object]:
    """The entry types of all lists in the schema."""
    if get_origin(annotation) is tuple:
        yield get_args(annotation)[0]
    fields = annotation.model_fields.values() if is_model(annotation) else ()
    for part in (*get_args(annotation), *(field.annotation for field in fields)):
        yield from list_entries(part)


@pytest.mark.parametrize("text", ["a,b", "/a/,/b/", "a.example,b.example", "release,profile", "::1,::2"])
def test_no_list_splits_a_text_that_is_valid_as_one_entry(text: str) -> None:
    for entry in list_entries(Configuration):
        with suppress(ValidationError):
            TypeAdapter(entry).validate_json(json.dumps(text))
            assert normalize_mapping({"key": text}, dict[str, tuple[entry, ...]]) == {"key": [text]}, entry
