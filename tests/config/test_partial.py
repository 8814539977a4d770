"""Validation rules run on the valid parts of a configuration."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import pytest
from pydantic import BaseModel

from etcd_cluster.config.parse import RULES
from etcd_cluster.config.partial import Draft, has_valid, parse_draft, valid_entries
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.spelling import normalize_mapping
from tests.config.fixtures import HERE, STACKS, FakeFiles, base, changed, read, stack_file

CASES = [*STACKS, *sorted((HERE / "refused").glob("*.yaml"))]


def draft_of(raw: Mapping[str, object]) -> Draft:
    return parse_draft(raw, files=FakeFiles(), secrets=frozenset())


def draft_of_case(path: Path) -> Draft:
    case = read(path)
    raw = changed(base(), case["change"]) if "change" in case else stack_file(path)
    files = FakeFiles(absent=frozenset(case.get("absent", ())), sums=case.get("checksums", {}))
    return parse_draft(normalize_mapping(raw, Configuration), files=files, secrets=frozenset(case.get("secrets", ())))


def valid_keys(draft: Draft) -> Iterator[tuple[str, BaseModel, str]]:
    """Yield the path, the section or entry, and the name of each key that has a valid value."""
    for section, value in vars(draft).items():
        parts = (
            {f"{section}.{name}": one for name, one in value.items()} if isinstance(value, dict) else {section: value}
        )
        for path, part in parts.items():
            if isinstance(part, BaseModel):
                yield from ((f"{path}.{key}", part, key) for key in list(vars(part)))


@contextmanager
def invalid(part: BaseModel, key: str) -> Iterator[None]:
    """Remove the value temporarily, as `parse_draft` removes an invalid one."""
    values = dict(vars(part))
    del vars(part)[key]
    try:
        yield
    finally:  # default sections are shared with other tests, and the order of keys matters
        vars(part).clear()
        vars(part).update(values)


@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
def test_no_rule_reads_a_key_that_it_has_not_declared(path: Path) -> None:
    draft = draft_of_case(path)
    for key_path, part, key in valid_keys(draft):
        with invalid(part, key):
            for rule in RULES:
                try:
                    list(rule(draft))
                except AttributeError:
                    pytest.fail(f"{rule.__name__} reads {key_path}. Declare it with has_valid or valid_entries")


def test_an_invalid_value_does_not_affect_the_other_keys_of_its_section() -> None:
    ports = draft_of({"ports": {"client": "many", "peer": 1234}}).ports
    assert has_valid(ports, "peer", "metrics")
    assert not has_valid(ports, "peer", "client")


def test_a_section_that_is_not_a_mapping_has_no_valid_keys() -> None:
    assert not has_valid(draft_of({"ports": 5}).ports, "peer")


def test_only_the_entry_with_the_invalid_value_is_skipped() -> None:
    members = draft_of(changed(base(), {"members": {"m2": {"address": "none"}}})).members
    assert list(valid_entries(members, "address")) == ["m1", "m3"]
    assert list(valid_entries(members, "rebuild")) == ["m1", "m2", "m3"]


def test_a_misspelled_key_in_a_rule_does_not_switch_the_rule_off() -> None:
    assert has_valid(draft_of({"ports": {"client": "many"}}).ports, "cleint")
