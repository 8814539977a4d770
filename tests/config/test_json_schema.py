"""The JSON Schema for editors, checked with the jsonschema package."""

import json
from pathlib import Path

import pytest
import yaml
from jsonschema import Draft7Validator

from etcd_cluster.config.json_schema import schema_text
from tests.config.fixtures import STACKS, base, changed

SCHEMA = json.loads(schema_text())
VALIDATOR = Draft7Validator(SCHEMA)
SECURE = {"secure": "v1:abc"}
WITH_FREE_NAMES = {"members", "hypervisors", "clients", "hosts", "extra", "private_keys", "copied"}


def is_valid(edit: dict) -> bool:
    return VALIDATOR.is_valid({"config": {f"etcd-cluster:{key}": one for key, one in changed(base(), edit).items()}})


def with_one_typo(mapping: dict, parent: str = ""):
    """Yield each key that the schema defines, with a copy of the mapping in which that key is mistyped."""
    for key, value in mapping.items():
        if parent.removeprefix("etcd-cluster:") not in WITH_FREE_NAMES:
            yield key, {f"{name}x" if name == key else name: one for name, one in mapping.items()}
        if isinstance(value, dict):
            yield from ((f"{key}.{path}", mapping | {key: copy}) for path, copy in with_one_typo(value, key))


def described_keys(schema):
    if isinstance(schema, dict) and schema.get("additionalProperties") is False:
        yield from schema["properties"].items()
    if isinstance(schema, dict | list):
        for part in schema.values() if isinstance(schema, dict) else schema:
            yield from described_keys(part)


def test_the_schema_is_valid() -> None:
    Draft7Validator.check_schema(SCHEMA)


@pytest.mark.parametrize("path", STACKS, ids=lambda path: path.stem)
def test_an_example_is_accepted_unless_any_of_its_keys_is_mistyped(path: Path) -> None:
    stack = yaml.safe_load(path.read_text())
    VALIDATOR.validate(stack)
    typos = dict(with_one_typo(stack["config"]))
    assert typos
    assert [key for key, config in typos.items() if VALIDATOR.is_valid({"config": config})] == []


@pytest.mark.parametrize(
    "edit",
    [
        {"ssh": {"private_key": SECURE, "private_keys": {"db1": SECURE}}},
        {"ssh": SECURE, "client_networks": [SECURE], "pause_after": SECURE},
        {"settings": {"quota": "2 Gi", "election_timeout": "1.5 seconds"}, "limits": {"step": "1h30m"}},
        {"settings": {"log_level": "WARN", "extra": {"pre-vote": True, "cors": ["*"]}}},
        {"probe": "false", "pause_after": "1", "release": {"downgrade": 3.5}},
        {"allow": "no_backups", "preflight": {"skip": "name, clock"}},
        {"clients": {"app": {"access": "all"}}},
    ],
    ids=str,
)
def test_secrets_and_equivalent_spellings_are_accepted(edit: dict) -> None:
    assert is_valid(edit)


@pytest.mark.parametrize(
    "edit",
    [
        {"settings": {"log_level": "verbose"}},
        {"settings.log_level": "warn"},
        {"settings": "warn"},
        {"allow": ["no_backup"]},
        {"probe": "maybe"},
        {"pause_after": "one"},
        {"members": {"m3": {"kind": "vm"}}},
        {"members": {"m3": {"hypervisor": "only for VMs"}}},
    ],
    ids=str,
)
def test_a_wrong_value_is_rejected(edit: dict) -> None:
    assert not is_valid(edit)


def test_empty_sections_and_the_keys_of_pulumi_and_other_programs_are_accepted() -> None:
    VALIDATOR.validate({"encryptionsalt": "v1:a", "config": {"aws:region": "eu", "etcd-cluster:settings": None}})


def test_every_key_has_a_description_and_a_default_is_written_as_in_a_file() -> None:
    keys = list(described_keys(SCHEMA["properties"]))
    assert [name for name, key in keys if not key["description"]] == []
    defaults = {name: key["default"] for name, key in keys if "default" in key}
    expected = {"quota": "2GiB", "memory": "4GiB", "election_timeout": "1s", "peer": 2380, "read_only": False}
    assert {name: defaults[name] for name in expected} == expected
