"""Each file in refused/ has a change of base.yaml and the expected errors. For a new case, add a file."""

from pathlib import Path

import pytest

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from tests.config.fixtures import HERE, FakeFiles, base, changed, read

CASES = sorted((HERE / "refused").glob("*.yaml"))
JARGON = ("pydantic", "Input should", "Field required", "Extra inputs", "https://errors", "Value error")


def refused(path: Path) -> tuple[InvalidConfigError, list[dict[str, str]]]:
    case = read(path)
    files = FakeFiles(absent=frozenset(case.get("absent", ())), sums=case.get("checksums", {}))
    with pytest.raises(InvalidConfigError) as caught:
        parse(changed(base(), case["change"]), stack="dev", secrets=case.get("secrets", ()), files=files)
    return caught.value, case["want"]


@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
def test_exactly_the_expected_errors_are_reported(path: Path) -> None:
    error, want = refused(path)
    assert [one.key for one in error.violations] == sorted(f"etcd-cluster:{one['key']}" for one in want), str(error)
    for one, expected in zip(error.violations, sorted(want, key=lambda one: one["key"]), strict=True):
        assert expected["text"] in str(one)


@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
def test_an_error_has_the_file_the_key_the_problem_and_the_fix_without_jargon(path: Path) -> None:
    error, _ = refused(path)
    assert str(error).startswith("Pulumi.dev.yaml has ")
    for one in error.violations:
        assert one.key in str(error)
        assert one.problem
        assert one.fix
    assert not [word for word in JARGON if word in str(error)]


def test_a_key_with_nothing_behind_its_colon_has_no_value() -> None:
    raw = base() | {"settings": {"quota": None, "heartbeat_interval": None}, "name": None, "members": None}
    with pytest.raises(InvalidConfigError) as caught:
        parse(raw, files=FakeFiles())
    assert {one.problem for one in caught.value.violations} == {"has no value"}


def test_there_are_at_least_45_cases() -> None:
    assert len(CASES) >= 45


def test_the_base_of_all_cases_is_valid() -> None:
    assert parse(base(), files=FakeFiles()).name == "dev"


@pytest.mark.parametrize(
    "change",
    [
        {"clients": {"app": {"pasword": "8642"}}},
        {"clients": {"app": {"password:8642": None}}},
        {"clients": {"app": {"password": 8642}}},
        {"clients": {"app": {"password": "8642 with blanks"}}},
        {"clients": {"app": {"hosts": {"password": "8642"}}}},
        {"clients": {"app": {"check": ["curl", "-u", "me:8642"]}}},
        {"clients": {"password": "8642"}},
        {"clients": [{"app": {"password": "8642"}}]},
        {"clients": "{app: {password: 8642}"},
        {"bakup": {"password": "8642"}},
        {"members": {"m1": {"private_key": "8642"}}},
        {"release": {"url": "https://me:8642@example.org/etcd.tar.gz"}},
        {"release": {"url": "https://8642@example.org/etcd.tar.gz"}},
        {"image": {"source": "http://example.org/disk?token=8642"}},
    ],
    ids=str,
)
def test_an_error_does_not_repeat_what_can_be_a_secret(change: dict[str, object]) -> None:
    with pytest.raises(InvalidConfigError) as caught:
        parse(changed(base(), change), files=FakeFiles())
    assert "8642" not in str(caught.value)
