"""A promotion changes only the values that it names. Comments, order, quotes and line ends stay."""

import random

import pytest
import yaml

from etcd_cluster.environments.yaml_editor import NotEditableError, edit_yaml

FILE = """\
# Production. Ask Ann before you change it.
encryptionsalt: v1:abc=

config:
  etcd-cluster:name:   production
  etcd-cluster:settings:   # tuned in May
      # for the large registry
      quota: '4GiB'   # not less
      log_level: "info"

      auto_compaction: {mode: periodic,  retention: 8h}  # by age
  # the release
  etcd-cluster:release: {version: 3.6.16, url: "https://example.org/etcd-3.6.16.tar.gz"}
"""
SETTINGS = ("config", "etcd-cluster:settings")


def test_a_changed_value_keeps_its_quotes_and_the_comment_behind_it() -> None:
    changes = {(*SETTINGS, "quota"): "8GiB", (*SETTINGS, "log_level"): "warn"}
    assert edit_yaml(FILE, changes) == FILE.replace("'4GiB'", "'8GiB'").replace('"info"', '"warn"')


def test_a_value_that_stays_keeps_its_form() -> None:
    text = "config:\n  etcd-cluster:image:\n    cmdline: console=ttyS0 root=/dev/vda1 # serial\n"
    assert edit_yaml(text, {("config", "etcd-cluster:image", "cmdline"): "console=ttyS0 root=/dev/vda1"}) == text


def test_a_new_setting_is_below_the_last_one_with_the_same_indentation() -> None:
    line = "      auto_compaction: {mode: periodic,  retention: 8h}  # by age\n"
    assert edit_yaml(FILE, {(*SETTINGS, "max_wals"): "7"}) == FILE.replace(line, f"{line}      max_wals: 7\n")


def test_a_removed_setting_takes_only_its_line_with_it() -> None:
    assert edit_yaml(FILE, {(*SETTINGS, "quota"): None}) == FILE.replace("      quota: '4GiB'   # not less\n", "")


def test_values_in_braces_are_changed_added_and_removed() -> None:
    release = ("config", "etcd-cluster:release")
    changes = {(*release, "version"): "3.6.17", (*release, "url"): None, (*release, "sha256"): "ab" * 32}
    assert edit_yaml(FILE, changes).splitlines()[-1] == (
        f"  etcd-cluster:release: {{version: 3.6.17, sha256: {'ab' * 32}}}"
    )


def test_a_mapping_without_keys_is_removed() -> None:
    compaction = (*SETTINGS, "auto_compaction")
    new = edit_yaml(FILE, {(*compaction, "mode"): None, (*compaction, "retention"): None})
    assert "auto_compaction" not in new
    assert "quota" in new


def test_missing_keys_above_a_value_are_added() -> None:
    assert yaml.safe_load(edit_yaml("config: {}\n", {(*SETTINGS, "quota"): "4GiB"})) == {
        "config": {"etcd-cluster:settings": {"quota": "4GiB"}}
    }
    empty = "config:\n  etcd-cluster:settings:\n  etcd-cluster:name: p\n"
    assert edit_yaml(empty, {(*SETTINGS, "quota"): "4GiB"}) == empty.replace("settings:\n", "settings: {quota: 4GiB}\n")


def test_windows_line_ends_and_a_missing_last_line_end_stay() -> None:
    text = FILE.replace("\n", "\r\n").rstrip()
    new = edit_yaml(text, {(*SETTINGS, "max_wals"): "7", ("config", "etcd-cluster:probe"): "false"})
    assert new.count("\r\n") == new.count("\n") == text.count("\n") + 2
    assert new.endswith("etcd-cluster:probe: false")


@pytest.mark.parametrize("value", ["12e4567", "1" * 64, "0123", "a: b", "# x", "é", "-", "yes, no", "2026-12-23"])
def test_text_stays_text(value: str) -> None:
    assert yaml.safe_load(edit_yaml(FILE, {(*SETTINGS, "quota"): None, (*SETTINGS, "new"): value}))["config"][
        "etcd-cluster:settings"
    ]["new"] == (value)


def test_a_value_that_other_places_share_is_not_changed() -> None:
    shared = "config:\n  a: &common {quota: 4GiB}\n  etcd-cluster:settings: *common\n"
    with pytest.raises(NotEditableError):
        edit_yaml(shared, {(*SETTINGS, "quota"): "8GiB"})


@pytest.mark.slow
def test_random_changes_of_random_files_change_at_most_one_line_for_a_plain_value() -> None:
    """`edited` refuses its own result if other data differ, so no refusal is a good one here."""
    draw = random.Random(20)  # noqa: S311  a seed makes a failure repeatable
    for _ in range(500):
        data = {f"k{n}": _value(draw, 2) for n in range(draw.randint(1, 4))}
        text = yaml.safe_dump(data, default_flow_style=draw.choice([True, False, None]), indent=draw.choice([2, 4]))
        path = [f"k{draw.randint(0, 4)}"]
        while isinstance(inner := _at(data, path), dict):
            path.append(f"k{draw.randint(0, 3)}")
        value = draw.choice(["x1", "17", "a b"])
        new = edit_yaml(text, {tuple(path): value})
        if isinstance(inner, str | int | None) and "\n" not in str(inner):
            previous, now = text.splitlines(), new.splitlines()
            assert len([line for line in previous if line not in now]) <= 1, (text, path, new)
        edit_yaml(new, {tuple(path): None})


def _value(draw: random.Random, depth: int) -> object:
    if depth and draw.random() < 0.5:
        return {f"k{n}": _value(draw, depth - 1) for n in range(draw.randint(1, 3))}
    return draw.choice(["a", "two words", 5, True, None, ["x", "y"], "it's", "line\nline\n", 'say "so"'])


def _at(data: object, path: list[str]) -> object:
    for key in path:
        data = data.get(key) if isinstance(data, dict) else None
    return data
