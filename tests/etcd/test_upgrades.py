"""Changes from one release to another."""

import pytest

from etcd_cluster.etcd.upgrades import upgrade_obstacle
from etcd_cluster.etcd.versions import Version


def reason(running: str, wanted: str, *, unhealthy: tuple[str, ...] = (), asked: str = "", ordered: str = "") -> str:
    versions = {f"m{number}": Version.parse(text) for number, text in enumerate(running.split(), 1)}
    found = upgrade_obstacle(versions, Version.parse(wanted), unhealthy=unhealthy, asked=asked, ordered=ordered)
    return repr(found) if found else ""


@pytest.mark.parametrize(
    ("running", "wanted"),
    [
        ("3.6.14 3.6.14 3.6.14", "3.6.16"),
        ("3.6.16 3.6.16 3.6.16", "3.6.14"),
        ("3.5.35 3.5.35 3.5.35", "3.6.16"),
        ("3.6.16 3.5.35 3.5.35", "3.6.16"),
        ("3.6.16 3.6.16 3.5.35", "3.5.35"),
        ("3.6.16 3.6.16 3.6.16", "3.7.3"),
    ],
)
def test_a_patch_release_the_next_minor_version_and_a_return_before_the_last_member_are_allowed(
    running: str, wanted: str
) -> None:
    assert reason(running, wanted) == ""


@pytest.mark.parametrize(
    ("running", "wanted", "expected"),
    [
        ("3.5.35 3.5.35", "3.7.3", "first='3.6'"),
        ("3.7.3 3.7.3", "3.5.35", "first='3.6'"),
        ("3.4.45 3.4.45", "3.6.16", "first='3.5'"),
        ("3.7.3 3.6.16 3.6.16", "3.5.35", "one minor version at a time, but m1 runs 3.7.3"),
        (
            "3.5.35 3.5.31",
            "3.6.16",
            "later release of 3.5 before the first member runs 3.6, but m2 runs 3.5.31",
        ),
        ("3.6.10 3.6.16", "3.7.3", "m1 runs 3.6.10"),
        ("3.6.16 3.6.16", "3.5.35", "downgrade=True"),
    ],
)
def test_a_change_that_etcd_does_not_support_is_refused(running: str, wanted: str, expected: str) -> None:
    assert expected in reason(running, wanted)


def test_all_members_must_be_healthy_before_an_upgrade_begins() -> None:
    assert "but these are not: m2." in reason("3.5.35 3.5.35", "3.6.16", unhealthy=("m2",))
    assert reason("3.6.16 3.5.35", "3.6.16", unhealthy=("m1",)) == ""


def test_a_downgrade_requires_its_minor_version_in_the_configuration_and_healthy_members() -> None:
    assert reason("3.6.16 3.6.16", "3.5.35", asked="3.5") == ""
    assert "downgrade=True" in reason("3.7.3 3.7.3", "3.6.16", asked="3.5")
    assert "before etcd downgrades the data to 3.5, but these are not: m2" in reason(
        "3.6.16 3.6.16", "3.5.35", unhealthy=("m2",), asked="3.5"
    )
    assert reason("3.6.16 3.6.16", "3.5.35", unhealthy=("m2",), asked="3.5", ordered="3.5") == ""
