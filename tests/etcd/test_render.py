"""The configuration file of etcd for each minor version. UPDATE_GOLDEN=1 rewrites the golden files: check the diff."""

import pytest
import yaml

from etcd_cluster.etcd.members import Member
from etcd_cluster.etcd.render import UnknownKeys, render_config, render_initial, require_supported
from etcd_cluster.etcd.settings import PeriodicCompaction, Settings
from etcd_cluster.etcd.versions import Version
from tests.etcd.cases import CASES, CUSTOMISED, GOLDEN, RELEASES, TYPICAL
from tests.helpers.golden import agrees_with

V3_6 = Version.parse("3.6.16")


def rendered(settings: Settings, release: str = "3.6.16", member: Member = TYPICAL[1]) -> dict[str, object]:
    loaded: dict[str, object] = yaml.safe_load(render_config(settings, member, Version.parse(release)))
    return loaded


@pytest.mark.parametrize("case", CASES)
@pytest.mark.parametrize("release", RELEASES)
def test_the_configuration_matches_its_golden_file(release: str, case: str) -> None:
    version = Version.parse(release)
    assert agrees_with(GOLDEN / version.minor / f"{case}.yml", render_config(*CASES[case], version))


@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize("case", CASES)
def test_keys_of_a_bootstrap_are_not_in_the_file(release: str, case: str) -> None:
    assert "initial-" not in render_config(*CASES[case], Version.parse(release)).replace(
        "experimental-initial-corrupt", ""
    )


@pytest.mark.parametrize("key", ["quota-backend-byte", "experimental-initial-corrupt-check", "initial-corrupt-check"])
def test_a_key_that_the_minor_version_ignores_is_an_error(key: str) -> None:
    with pytest.raises(UnknownKeys, match=rf"etcd 3\.7 does not support {key} and would silently ignore it"):
        require_supported({"name": "m1", key: True}, "3.7")


def test_an_ignored_key_in_a_section_is_an_error() -> None:
    with pytest.raises(UnknownKeys, match=r"peer-transport-security\.crl-file"):
        require_supported({"peer-transport-security": {"cert-file": "a", "crl-file": "b"}}, "3.6")


def test_a_feature_gate_of_another_minor_version_is_an_error() -> None:
    assert require_supported({"feature-gates": "PriorityRequest=true"}, "3.7")
    with pytest.raises(UnknownKeys, match=r"feature-gates\.PriorityRequest"):
        require_supported({"feature-gates": "PriorityRequest=true"}, "3.6")


def test_every_minor_version_gets_all_settings() -> None:
    """Settings with another name are translated, and never left out."""
    settings, member = CUSTOMISED
    values = [sorted(str(value) for value in rendered(settings, release, member).values()) for release in RELEASES]
    assert len(values[1]) == len(values[0]) - 2  # three keys in 3.5, one list of feature gates later
    assert values[1] == values[2]


@pytest.mark.parametrize("name", ["y", "on", "null", "1e3", "0123", "no"])
def test_names_that_yaml_reads_as_another_type_stay_text(name: str) -> None:
    assert rendered(Settings(), member=Member(name=name, address="192.0.2.11"))["name"] == name


def test_durations_are_in_nanoseconds_except_heartbeat_and_election_in_milliseconds() -> None:
    keys = rendered(CUSTOMISED[0])
    assert (keys["heartbeat-interval"], keys["election-timeout"]) == (300, 3000)
    assert keys["corrupt-check-time"] == 12 * 3600 * 10**9
    assert keys["warning-apply-duration"] == 200 * 10**6


def test_compaction_is_off_by_default() -> None:
    assert not [key for key in rendered(Settings()) if key.startswith("auto-compaction")]


def test_periodic_compaction_has_a_duration_with_a_unit() -> None:
    compaction = PeriodicCompaction.model_validate_json('{"mode": "periodic", "retention": "2d"}')
    keys = rendered(Settings(auto_compaction=compaction))
    assert (keys["auto-compaction-mode"], keys["auto-compaction-retention"]) == ("periodic", "172800s")


def test_snapshot_count_is_not_set_by_default() -> None:
    assert "snapshot-count" not in rendered(Settings())


def test_metrics_are_only_on_loopback_by_default() -> None:
    assert rendered(Settings())["listen-metrics-urls"] == "http://127.0.0.1:2381"
    everywhere = rendered(Settings(metrics_listen="member"))["listen-metrics-urls"]
    assert everywhere == "http://127.0.0.1:2381,http://192.0.2.11:2381"


@pytest.mark.parametrize("state", ["new", "existing"])
def test_a_member_without_data_gets_the_initial_keys_of_its_cluster(state: str) -> None:
    members = [Member(name=f"m{number}", address=f"192.0.2.{number + 10}") for number in (3, 1, 2)]
    text = render_initial(members, members[0], state="new" if state == "new" else "existing", token="dev-4f2a")
    assert agrees_with(GOLDEN / f"initial-{state}.yml", text)


def test_every_minor_version_supports_the_initial_keys_and_they_are_not_in_the_file() -> None:
    members = [TYPICAL[1]]
    added = yaml.safe_load(render_initial(members, members[0], state="new", token="t"))
    for release in RELEASES:
        minor = Version.parse(release).minor
        assert require_supported(added, minor)
        assert not set(added) & set(rendered(Settings(), release))
