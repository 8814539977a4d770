import pytest

from etcd_cluster.etcd.versions import Version, is_below_floor, is_end_of_life, is_known, known_fault


def test_releases_are_sorted_by_number_and_not_as_text() -> None:
    texts = ["3.10.0", "3.6.9", "3.6.16", "3.5.35", "4.0.0"]
    assert [str(version) for version in sorted(map(Version.parse, texts))] == [
        "3.5.35",
        "3.6.9",
        "3.6.16",
        "3.10.0",
        "4.0.0",
    ]


@pytest.mark.parametrize("text", ["3.6", "v3.6.16", "3.6.16-rc.1", "3.06.16", "3.6.16 ", "", "3.6.x"])
def test_text_that_is_not_a_release_is_an_error(text: str) -> None:
    with pytest.raises(ValueError, match="is not a release such as"):
        Version.parse(text)


@pytest.mark.parametrize("text", ["3.4.45", "3.3.27", "2.3.8"])
def test_3_4_and_older_versions_have_reached_their_end_of_life(text: str) -> None:
    assert is_end_of_life(Version.parse(text))


@pytest.mark.parametrize("text", ["3.5.33", "3.6.14", "3.7.1"])
def test_the_first_release_with_the_fix_is_safe_and_the_one_before_is_not(text: str) -> None:
    floor = Version.parse(text)
    assert not is_end_of_life(floor)
    assert not is_below_floor(floor)
    assert is_below_floor(Version(floor.major, floor.minor_number, floor.patch - 1))


def test_a_future_minor_version_is_not_supported() -> None:
    assert is_known(Version.parse("3.7.3"))
    assert not is_known(Version.parse("3.8.0"))


@pytest.mark.parametrize(("earlier", "repaired"), [("3.5.36", "3.5.37"), ("3.6.14", "3.6.18"), ("3.7.4", "3.7.5")])
def test_a_patch_that_can_lose_writes_after_a_defragmentation_has_a_warning(earlier: str, repaired: str) -> None:
    assert f"Change release to {repaired} or a later" in known_fault(Version.parse(earlier))
    assert known_fault(Version.parse(repaired)) == ""
