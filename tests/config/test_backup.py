"""Backups as people write them, and the values that follow."""

from datetime import timedelta
from typing import Any

import pytest

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from etcd_cluster.config.spec import BackupSpec
from tests.config.fixtures import CERTIFICATE, SHA256, FakeFiles, base

RESTIC = {"archive": "downloads/restic.bz2"}
KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\nabc\n-----END OPENSSH PRIVATE KEY-----"
HOST_KEY = base()["members"]["m3"]["host_key"]
S3 = {"store": "s3:https://s3.example.org:9000/etcd-backups", "credentials": "ID:SECRET\n"}
SFTP = {"store": "sftp:backup@store.example.org:2222:/srv/etcd", "credentials": KEY, "host_key": HOST_KEY}


def backup(**written: Any) -> BackupSpec:
    spec = parse(base() | {"backup": {"restic": RESTIC, **written}}, secrets={"backup"}, files=FakeFiles()).backup
    assert spec is not None
    return spec


def test_a_stack_has_no_backups_unless_they_are_configured() -> None:
    assert parse(base(), files=FakeFiles()).backup is None
    assert parse(base() | {"backup": None}, files=FakeFiles()).backup is None


@pytest.mark.parametrize("written", [S3, SFTP, {"store": "/srv/backups"}, {"store": "/srv/backups/"}])
def test_each_kind_of_store_is_accepted(written: dict[str, str]) -> None:
    assert backup(**written).store == written["store"].rstrip("/")


def test_defaults_are_those_of_the_documentation() -> None:
    spec = backup(store="/srv/backups")
    assert (spec.every, spec.keep.last, spec.keep.within) == (timedelta(hours=6), 12, timedelta(days=30))
    assert (spec.restic.sha256, spec.restic.pushed) == (SHA256, True)


def test_numbers_in_quotes_and_other_spellings_of_durations_are_accepted() -> None:
    spec = backup(store=" /srv/backups", every="1 day", keep={"last": "20", "within": "2 days"})
    assert (spec.store, spec.every, spec.keep.last) == ("/srv/backups", timedelta(days=1), 20)


def test_the_certificate_of_the_store_is_text_or_a_file() -> None:
    assert backup(**S3, ca="store-ca.crt").ca == CERTIFICATE
    assert backup(**S3, ca=CERTIFICATE.replace("abc", "def")).ca == CERTIFICATE.replace("abc", "def")


def test_restic_at_a_url_is_downloaded_by_the_hosts_unless_delivery_is_push() -> None:
    url = {"url": "https://example.org/restic.bz2", "sha256": "b" * 64}
    assert not backup(store="/srv/backups", restic=url).restic.pushed
    assert backup(store="/srv/backups", restic=url | {"delivery": "push"}).restic.pushed


def test_credentials_are_never_printed() -> None:
    assert "SECRET" not in repr(backup(**S3))


@pytest.mark.parametrize(
    "store",
    ["", "/", "backups", "s3:https://s3.example.org", "s3://bucket/path", "sftp:store:/srv", "sftp:a@b:srv", "/a b"],
)
def test_a_store_that_restic_would_read_in_another_way_is_refused(store: str) -> None:
    with pytest.raises(InvalidConfigError, match="is not a valid backup store"):
        backup(store=store)


@pytest.mark.parametrize("typed", ["{}", "{}\n", " {}\r\n", "\ufeff{}", "`{}`"])
def test_the_password_of_a_lost_stack_is_accepted_as_people_copy_it(typed: str) -> None:
    password = backup(store="/srv/backups", password=typed.format(SHA256)).password
    assert password is not None
    assert password.get_secret_value() == SHA256


@pytest.mark.parametrize(
    ("password", "secrets", "problem"),
    [
        (SHA256[:15], {"backup"}, "at least 16"),
        (f"{SHA256}\nmore", {"backup"}, "one line"),
        (SHA256, (), "not a secret"),
    ],
)
def test_a_wrong_or_readable_password_is_refused_and_not_printed(password, secrets, problem) -> None:
    written = {"store": "/srv/backups", "restic": RESTIC, "password": password}
    with pytest.raises(InvalidConfigError, match=problem) as refused:
        parse(base() | {"backup": written}, secrets=secrets, files=FakeFiles())
    assert SHA256[:15] not in str(refused.value)


@pytest.mark.parametrize("key", [{"region": "eu-1"}, {"bucket_lookup": "dns"}, {"proxy": "http://proxy:3128"}])
def test_region_bucket_lookup_and_proxy_are_only_for_an_s3_server(key: dict[str, str]) -> None:
    backup(**S3, **key)
    with pytest.raises(InvalidConfigError, match="cannot be used, because the store is an SFTP server"):
        backup(**SFTP, **key)


@pytest.mark.parametrize("proxy", ["proxy:3128", "ftp://proxy", "http://proxy/path"])
def test_a_proxy_that_restic_would_not_understand_is_refused(proxy: str) -> None:
    with pytest.raises(InvalidConfigError, match="is not the URL of a proxy"):
        backup(**S3, proxy=proxy)


def test_a_proxy_with_a_login_is_refused_and_its_password_is_not_printed() -> None:
    written = S3 | {"restic": RESTIC, "proxy": "http://me:hush@proxy:3128"}
    with pytest.raises(
        InvalidConfigError, match="contains credentials, but restic reads the proxy only from its environment"
    ) as refused:
        parse(base() | {"backup": written}, files=FakeFiles())
    assert "hush" not in str(refused.value)
