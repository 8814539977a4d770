"""Warnings of risks, and the keys that accept them."""

from typing import Any

import pytest

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from etcd_cluster.config.rules.risks import risk_warnings, unaccepted_risks
from tests.components.stacks import S3, VIRTUAL, existing, virtual
from tests.config.fixtures import changed

CONFIG = VIRTUAL | {"members": existing("m1", "m2", "m3"), "backup": S3}
VMS = virtual("m1", "m2", "m3")


def spread(*machines: str) -> dict[str, Any]:
    """Each VM has an entry of its own in `hypervisors`."""
    own = VIRTUAL["hypervisors"]["hv"]
    uris = {name: f"qemu+ssh://root@{machine}/system" for name, machine in zip(VMS, machines, strict=True)}
    return {
        "hypervisors": {name: own | {"uri": uri} for name, uri in uris.items()},
        "members": {name: vm | {"hypervisor": name} for name, vm in VMS.items()},
    }


@pytest.mark.parametrize(
    ("change", "accepted_by"),
    [
        ({}, ""),
        ({"backup": None}, "no_backups"),
        ({"members": VMS}, "one_hypervisor"),
        ({"members": virtual("m1")}, ""),
        (spread("a", "b", "c"), ""),
        (spread("a", "b", "a"), "one_hypervisor"),
    ],
)
def test_a_risk_is_a_warning_until_it_is_accepted(change: dict[str, Any], accepted_by: str) -> None:
    config = {key: value for key, value in (CONFIG | change).items() if value is not None}
    warnings = unaccepted_risks(parse(config, secrets=["backup"]))
    assert [f"add {accepted_by} to" in warning for warning in warnings] == ([True] if accepted_by else [])
    assert unaccepted_risks(parse(config | {"allow": [accepted_by or "even_size"]}, secrets=["backup"])) == []


def test_a_known_fault_of_etcd_and_a_missing_compaction_are_risks_too() -> None:
    clients = {"clients": {"app": {}}, "certificates": {"clients": []}}
    fault, compaction = risk_warnings(parse(CONFIG | clients, secrets=["backup"]))
    assert fault.startswith("etcd 3.6.16 can lose writes")
    assert compaction.startswith("settings.auto_compaction is not set")


def test_one_key_makes_certificates_last_as_long_as_their_authority() -> None:
    spec = parse(CONFIG | {"certificates": {"leaf": {"validity": "3650d"}}}, secrets=["backup"])
    assert spec.certificates.leaf.validity == spec.certificates.authority.validity


@pytest.mark.parametrize("typed", ["notAfter=Dec  3 10:00:00 2027 GMT", "Dec 3 10:00:00 2027 GMT", "2027-12-03"])
def test_a_copied_certificate_has_its_date_as_openssl_prints_it(typed: str) -> None:
    spec = parse(CONFIG | {"certificates": {"copied": {"apiserver": typed}}}, secrets=["backup"])
    assert spec.certificates.copied == {"apiserver": "2027-12-03"}


def test_thinning_needs_the_age_up_to_which_all_backups_stay() -> None:
    with pytest.raises(InvalidConfigError, match="within"):
        parse(changed(CONFIG, {"backup": {"keep": {"daily": 14}}}), secrets=["backup"])
    thinned = parse(changed(CONFIG, {"backup": {"keep": {"daily": 14, "within": "30d"}}}), secrets=["backup"])
    assert thinned.backup.keep.thinning == {"daily": 14}


@pytest.mark.parametrize("empty", [[], "[]", "", " ", " , ", None])
def test_empty_client_networks_are_refused_with_both_meanings(empty: object) -> None:
    with pytest.raises(InvalidConfigError, match=r"(?s)client_networks.*\[127.0.0.1/32\].*or\s+remove\s+this\s+key"):
        parse(CONFIG | {"client_networks": empty}, secrets=["backup"])


@pytest.mark.parametrize("empty", [{}, "", None, {"write": None}, {"read": []}])
def test_an_empty_access_does_not_grant_all_keys(empty: object) -> None:
    with pytest.raises(InvalidConfigError, match="grants no permissions"):
        parse(CONFIG | {"clients": {"app": {"access": empty}}}, secrets=["backup"])


def test_members_with_different_ip_versions_are_refused() -> None:
    with pytest.raises(InvalidConfigError, match="is an IPv6 address, but other members have IPv4"):
        parse(changed(CONFIG, {"members": {"m3": {"address": "2001:db8::3"}}}), secrets=["backup"])
