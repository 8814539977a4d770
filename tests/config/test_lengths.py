"""A key or text that is too long is refused with a short message. Long texts that can work are accepted."""

from typing import Any

import pytest

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import decode_config, parse
from etcd_cluster.config.reference import reference
from tests.config.fixtures import CERTIFICATE, SHA256, FakeFiles, base, changed

HUGE = "x" * 5_000_000
NETWORKS = [f"10.{number // 256}.{number % 256}.0/24" for number in range(1001)]
CLIENTS = [f"app{number}" for number in range(20_000)]
BACKUP = {
    "store": "s3:https://store.example.org/etcd",
    "credentials": "id:key",
    "restic": {"archive": "restic.bz2"},
}


@pytest.mark.parametrize(
    ("change", "key", "message"),
    [
        ({"promotion": {"from": "s", "override": HUGE}}, "promotion.override", "has 5,000,000 characters.\n.* 65,536"),
        ({"ssh": {"private_key": HUGE}}, "ssh.private_key", "at most 65,536"),
        ({"time": {"servers": ["ntp", HUGE]}}, "time.servers[1]", "at most 65,536"),
        ({"hypervisors": {"lab": {"pool": "x" * 4097}}}, "hypervisors.lab.pool", "at most 4,096"),
        ({"metrics_textfile": "/x" * 2049}, "metrics_textfile", "at most 4,096"),
        ({"backup": BACKUP | {"ca": HUGE}}, "backup.ca", "at most 1,048,576"),
        ({"members": {HUGE: {}}}, "members", "has a key of 5,000,000 characters.\n +Write at most 253"),
        ({HUGE: 1}, f"{'x' * 80}...", "is a key of 5,000,000 characters"),
    ],
    ids=["text", "secret", "entry of a list", "name", "path", "certificates", "name of a member", "unknown key"],
)
def test_what_is_too_long_is_refused_without_being_printed(change: dict[str, Any], key: str, message: str) -> None:
    with pytest.raises(InvalidConfigError, match=message) as caught:
        parse(changed(base(), change), secrets=["ssh", "backup"], files=FakeFiles())
    assert [(one.key, one.value) for one in caught.value.violations] == [(f"etcd-cluster:{key}", None)]


@pytest.mark.parametrize(
    "change",
    [
        {"release": {"directory": None, "url": f"https://mirror/etcd.tar.gz?token={'x' * 30_000}", "sha256": SHA256}},
        {"backup": BACKUP | {"ca": CERTIFICATE * 5000}},
        {"client_networks": (", " + " " * 60).join(NETWORKS[:1000])},
        {"metrics_textfile": "/x" * 2048},
    ],
    ids=["a URL with a token", "a bundle of authorities", "a list in one text", "the longest path"],
)
def test_a_long_text_that_can_work_is_accepted(change: dict[str, Any]) -> None:
    assert parse(changed(base(), change), secrets=["backup"], files=FakeFiles())


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"clients": {name: {} for name in CLIENTS}}, ":clients\n +has 20,000 entries.\n +Write at most 500"),
        ({"certificates": {"clients": CLIENTS[:501]}}, "certificates.clients\n +has 501 entries"),
        ({"client_networks": NETWORKS}, "client_networks\n +has 1,001 entries.\n +Write at most 1,000"),
        ({"metrics_networks": ", ".join(NETWORKS)}, "metrics_networks\n +has 1,001 entries"),
    ],
    ids=["clients", "their certificates", "networks", "networks in one text"],
)
def test_too_many_entries_are_refused_before_any_other_check(change: dict[str, Any], message: str) -> None:
    with pytest.raises(InvalidConfigError, match=message) as caught:
        parse(changed(base(), change | {"name": "Not valid"}), files=FakeFiles())
    assert len(caught.value.violations) == 1


def test_a_file_name_that_linux_cannot_open_is_an_error_of_its_key() -> None:
    with pytest.raises(InvalidConfigError, match=r"etcd-cluster:release\.directory"):
        parse(changed(base(), {"release": {"directory": "x" * 300}}))


def test_a_text_that_python_cannot_read_as_json_is_an_error_of_its_key() -> None:
    with pytest.raises(InvalidConfigError, match="etcd-cluster:settings"):
        parse(base() | decode_config({"settings": "[" * 60_000}), files=FakeFiles())


def test_the_reference_has_the_limits() -> None:
    assert all(limit in reference() for limit in ("253", "4,096", "65,536", "1,048,576"))
