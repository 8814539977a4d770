"""What a promotion writes into the configuration of a stack."""

from typing import Any

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.config.parse import parse
from etcd_cluster.config.partial import parse_draft
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.environments import config_changes
from etcd_cluster.environments.values import comparable_values, differing_keys
from tests.config.fixtures import FakeFiles, base, changed

OLD, NEW = "ab" * 32, "cd" * 32
HERE = {"version": "3.6.16", "url": "https://mirror.here/3.6.16/etcd.tar.gz", "sha256": OLD}
THERE = {"version": "3.6.17", "url": "https://mirror.there/3.6.17/etcd.tar.gz", "sha256": NEW}


def read(raw: dict[str, Any]) -> Any:
    return parse_draft(normalize_mapping(raw, Configuration), files=FakeFiles(), secrets=frozenset())


def runs(**change: Any) -> dict[str, str]:
    return comparable_values(parse(changed(base() | {"release": THERE}, change), files=FakeFiles()))


def test_the_own_mirror_stays_and_gets_the_new_version() -> None:
    now = read({"release": HERE | {"downgrade": "3.6"}})
    assert {
        key: value for key, value in config_changes.release_changes(now, read({}), runs(), FakeFiles()).items() if value
    } == {
        "release.version": "3.6.17",
        "release.url": "https://mirror.here/3.6.17/etcd.tar.gz",
        "release.sha256": NEW,
    }


def test_a_stack_without_a_release_gets_the_source_of_the_other_one() -> None:
    assert (
        config_changes.release_changes(read({}), read({"release": THERE}), runs(), FakeFiles())["release.url"]
        == THERE["url"]
    )
    with pytest.raises(
        OperationError, match=r"runs etcd 3\.6\.17, but no .*\nWrite it .*: version: 3\.6\.17, sha256: cdcd"
    ):
        config_changes.release_changes(read({}), read({"release": HERE}), runs(), FakeFiles())


def test_the_same_release_changes_nothing() -> None:
    assert not config_changes.release_changes(read({"release": THERE}), read({}), runs(), FakeFiles())


def test_settings_become_those_of_the_other_stack_except_the_exceptions() -> None:
    now = read({"settings": {"quota": "4 GiB", "max_wals": 7, "log_level": "warn"}})
    there = runs(settings={"max_wals": 7, "auto_compaction": {"mode": "periodic", "retention": "8h"}})
    assert config_changes.settings_changes(now, there, ("settings.quota",)) == {
        "settings.auto_compaction.mode": "periodic",
        "settings.auto_compaction.retention": "8h",
        "settings.log_level": None,
    }


def test_values_that_only_pulumi_yaml_has_are_written_with_a_change() -> None:
    configuration = {"settings": {"quota": "4GiB", "max_wals": 7, "log_level": "warn"}}
    changes: config_changes.ConfigChanges = {"settings.quota": "8GiB", "settings.log_level": None}
    assert config_changes.with_inherited(changes, configuration, {"settings"}) == changes
    assert config_changes.with_inherited(changes, configuration, {"name"}) == {
        "settings.quota": "8GiB",
        "settings.max_wals": "7",
    }


def test_vms_are_compared_only_if_both_clusters_have_some() -> None:
    virtual = runs(machine={"memory": "8GiB"})
    assert differing_keys(runs(), virtual) == ["machine.memory"]
    assert not differing_keys(
        {key: value for key, value in virtual.items() if "machine" not in key and "image" not in key}, virtual
    )


def test_a_url_with_a_token_is_in_no_value() -> None:
    image = {"source": "https://example.org/debian.qcow2?token=secret", "sha256": OLD}
    assert "secret" not in str(runs(image=image))
    assert runs(image=image)["image.source"] == "debian.qcow2"


def test_a_key_that_only_pulumi_yaml_has_keeps_the_removals_of_other_keys() -> None:
    changes: config_changes.ConfigChanges = {"settings.quota": "8GiB", "release.downgrade": None}
    assert config_changes.with_inherited(changes, {"settings": {"quota": "4GiB"}}, {"release"}) == changes
