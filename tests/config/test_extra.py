"""`settings.extra` gives each release an option under its own name, or says why it cannot."""

import json

import pytest
import yaml

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from etcd_cluster.config.partial import parse_draft
from etcd_cluster.environments.config_changes import settings_changes, with_written_options
from etcd_cluster.environments.values import comparable_values
from etcd_cluster.environments.yaml_editor import edit_yaml
from etcd_cluster.etcd.options.extra import OPTIONS
from etcd_cluster.etcd.options.names import GATES, option_name, supported_keys
from etcd_cluster.etcd.options.reserved import reservation
from etcd_cluster.etcd.render import render_config
from etcd_cluster.etcd.versions import MINORS
from tests.config.fixtures import FakeFiles, base, changed
from tests.helpers.wrapping import one_line


def configured(extra, version="3.6.18", **keys):
    raw = changed(base(), {"release": {"version": version}}) | {"settings": {"extra": extra}} | keys
    return parse(raw, files=FakeFiles())


def rendered(extra, version="3.6.18"):
    spec = configured(extra, version)
    return render_config(spec.etcd_settings, spec.etcd_member("m1"), spec.release.version)


def errors(extra, version="3.6.18", **keys):
    with pytest.raises(InvalidConfigError) as caught:
        configured(extra, version, **keys)
    return [one_line(str(one)).removeprefix("etcd-cluster:") for one in caught.value.violations]


def test_each_key_of_etcd_is_either_accepted_or_refused_with_a_reason():
    keys = {key for minor in MINORS for key in supported_keys(minor)} - {GATES}
    names = {option_name(key.removeprefix(f"{GATES}.")) for key in keys}
    assert {name for name in names if not reservation(name)} == OPTIONS.keys()


def test_no_option_overwrites_one_of_this_program():
    assert OPTIONS.keys().isdisjoint(map(option_name, yaml.safe_load(rendered({}, "3.5.37"))))


def test_each_release_gets_its_own_names_and_units():
    extra = {"experimental-compaction-sleep-interval": "20ms", GATES: "LeaseCheckpoint=true", "auth-token-ttl": "10m"}
    old, new = (yaml.safe_load(rendered(extra, version)) for version in ("3.5.37", "3.7.5"))
    assert old["experimental-compaction-sleep-interval"] == new["compaction-sleep-interval"] == 20_000_000
    assert old["auth-token-ttl"] == new["auth-token-ttl"] == 600
    assert old["experimental-enable-lease-checkpoint"] is True
    assert new[GATES] == yaml.safe_load(rendered({}))[GATES] + ",LeaseCheckpoint=true"


@pytest.mark.parametrize(
    ("clean", "typed"),
    [
        ({}, None),
        ({"max-learners": 2, "pre-vote": False}, {"--pre-vote": "No", "ETCD_MAX_LEARNERS": " 2 "}),
        ({"grpc-keepalive-interval": "90s"}, {"grpc_keepalive_interval": "1m30s"}),
        ({"grpc-keepalive-interval": "0s"}, {"grpc-keepalive-interval": 0}),
        ({"auth-token-ttl": "10m"}, {"auth-token-ttl": 600}),
        ({"cors": "https://a.test:1,https://b.test:2"}, {"cors": ["https://A.test:1", "https://b.test:2"]}),
        ({"LeaseCheckpoint": True}, {GATES: {"leasecheckpoint": True}}),
        ({"LeaseCheckpoint": True}, {GATES: ["LeaseCheckpoint = on,"]}),
        ({"LeaseCheckpoint": True}, {"experimental-enable-lease-checkpoint": True}),
    ],
)
def test_another_spelling_restarts_no_member(clean, typed):
    assert rendered(typed) == rendered(clean)
    assert comparable_values(configured(typed)) == comparable_values(configured(clean))


@pytest.mark.parametrize(
    ("name", "value", "message"),
    [
        ("max-lerners", 2, "Did you mean max-learners?"),
        ("max-learners", "two", "is not a whole number"),
        ("max-learners", True, "is not a whole number"),
        ("max-learners", 0, "is too small"),
        ("max-learners", None, "has no value"),
        ("max-learners", {"m1": 2}, "Write a single value"),
        ("enable-pprof", "sometimes", "Write true or false"),
        ("grpc-keepalive-interval", 30, "has no unit"),
        ("auth-token-ttl", "1500ms", "Write whole seconds"),
        ("cors", "https://example.org", "with a port"),
        ("distributed-tracing-service-name", "a\nb", "one line"),
        ("quota-backend-bytes", 1, "Use settings.quota instead"),
        ("peer-cert-file", "/a", "is a part of TLS"),
        ("unsafe-no-fsync", True, "loses confirmed writes"),
        (GATES, "InitialCorruptCheck=false", "Use settings.initial_corrupt_check instead"),
        (GATES, "LeaseCheckpoint", "has LeaseCheckpoint, which has no value"),
        (GATES, "Turbo=true", "is not a feature gate"),
        (GATES, "LeaseCheckpoint=true,LeaseCheckpoint=false", "a second value"),
        ("LeaseCheckpointPersist", True, "Add `LeaseCheckpoint: true`"),
        ("PriorityRequest", True, "choose a release of 3.7"),
    ],
)
def test_a_bad_option_is_refused_with_its_cause(name, value, message):
    [error] = errors({name: value})
    assert error.startswith(f"settings.extra.{name}")
    assert message in error


def test_all_bad_options_are_named_at_once_without_their_values():
    found = errors({"discovery-password": "s3cret", "token": "s3cret"})
    assert len(found) == 2
    assert "s3cret" not in str(found)


def test_a_downgrade_is_refused_while_it_would_drop_an_option():
    [error] = errors({"max-learners": 2}, "3.5.37")
    assert "is not an option of etcd 3.5.37. Remove this option" in error


@pytest.mark.parametrize(
    ("key", "fix"), [("max_learners", "as settings.extra.max-learners"), ("quota_backend_bytes", "Use settings.quota")]
)
def test_an_option_of_etcd_in_settings_gets_its_place(key, fix):
    [error] = errors({}, settings={key: 2})
    assert fix in error


@pytest.mark.parametrize("staging", [{}, {"max-learners": 3, "LeaseCheckpoint": True, "cors": "*"}])
@pytest.mark.parametrize(
    "production",
    [
        {"max-learners": 2},
        {"max_learners": 2, GATES: "LeaseCheckpoint=true,SetMemberLocalAddr=true"},
        {GATES: {"LeaseCheckpoint": False}},
    ],
)
def test_a_promotion_copies_the_options_however_the_file_spells_them(staging, production):
    raw = {"settings": {"max_wals": 5, "extra": production}}
    runs = comparable_values(configured(staging))
    changes = settings_changes(parse_draft(raw, files=FakeFiles(), secrets=frozenset()), runs, ())
    changes = with_written_options(changes, raw["settings"])
    for text in (yaml.safe_dump(raw), json.dumps(raw)):
        edited = edit_yaml(text, {tuple(key.split(".")): value for key, value in changes.items()})
        assert comparable_values(configured({}, **yaml.safe_load(edited))) == runs


def test_an_exception_of_a_promotion_names_an_option_in_any_spelling():
    spec = configured({}, promotion={"from": "staging", "except": ["settings.extra.max_learners"]})
    assert spec.configuration.promotion.exceptions == ("settings.extra.max-learners",)
