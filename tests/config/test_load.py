"""Loads the configuration that Pulumi passes on."""

import json
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import pulumi
import pytest
from pulumi.runtime import config as source

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.load import load_spec
from etcd_cluster.config.parse import decode_value
from tests.config.fixtures import HERE, base, read

SECRET = "-----BEGIN OPENSSH PRIVATE KEY-----\nabc\n-----END OPENSSH PRIVATE KEY-----\n"


@pytest.fixture(autouse=True)
def _of_a_stack_without_files(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[None]:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(pulumi, "get_stack", lambda: "prod")
    written, secrets = source.CONFIG.get(), source._SECRET_KEYS.get()
    yield
    source.CONFIG.set(written)
    source._SECRET_KEYS.set(secrets)


def pass_on(raw: Mapping[str, object], secrets: Sequence[str] = ()) -> None:
    """Like the engine: the value of each key as text, objects as JSON."""
    texts = {key: value if isinstance(value, str) else json.dumps(value) for key, value in raw.items()}
    ours = {f"etcd-cluster:{key}": value for key, value in texts.items()}
    source.set_all_config(ours | {"libvirt:uri": "qemu:///system"}, list(secrets))


def refused() -> InvalidConfigError:
    with pytest.raises(pulumi.RunError) as caught:
        load_spec()
    assert isinstance(caught.value.__cause__, InvalidConfigError)
    assert str(caught.value) == str(caught.value.__cause__)
    return caught.value.__cause__


def problems() -> dict[str, str]:
    return {one.key: one.problem for one in refused().violations}


def test_missing_files_are_errors_below_the_name_of_the_stack() -> None:
    pass_on(base() | {"release": {"version": "3.6.16", "directory": "nowhere"}, "image": {"source": "nowhere.qcow2"}})
    assert str(refused()).startswith("Pulumi.prod.yaml has 2 errors:")


def test_an_unknown_key_is_an_error_and_other_namespaces_are_ignored() -> None:
    pass_on(base() | {"hypervisers": {"lab": {}}})
    assert problems()["etcd-cluster:hypervisers"] == "is not a valid key"
    assert not [key for key in problems() if key.startswith("libvirt")]


def test_a_key_of_an_encrypted_object_counts_as_secret() -> None:
    pass_on(base() | {"ssh": {"private_key": SECRET}}, ("etcd-cluster:ssh",))
    assert "etcd-cluster:ssh.private_key" not in problems()


def test_a_key_of_a_plain_object_does_not_count_as_secret() -> None:
    pass_on(base() | {"ssh": {"private_key": SECRET}})
    assert "etcd-cluster:ssh.private_key" in problems()
    assert "abc" not in str(refused())


def test_all_missing_keys_are_reported_at_once() -> None:
    pass_on({})
    assert problems() == {f"etcd-cluster:{key}": "is missing" for key in ("name", "release", "members")}


def test_pulumi_yaml_declares_no_keys_because_pulumi_would_stop_at_the_first_error() -> None:
    assert "config" not in read(HERE.parent.parent / "Pulumi.yaml")


def test_a_name_that_looks_like_a_number_stays_text() -> None:
    pass_on(base() | {"name": "123"})
    assert '"123"' in str(refused())


def test_text_that_is_not_json_stays_text() -> None:
    assert decode_value("m1") == "m1"
    assert decode_value('{"a": 1}') == {"a": 1}
