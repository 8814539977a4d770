"""No place that prints a URL prints its secrets."""

from collections.abc import Callable

import pytest

from etcd_cluster.config.errors import format_value
from etcd_cluster.config.urls import hide_url_secrets
from etcd_cluster.config.values import ConfiguredValue
from etcd_cluster.operations.commands.report.anonymous import anonymize_text
from etcd_cluster.operations.downloads import DownloadError
from etcd_cluster.operations.review.changes import shown_text

PRINTERS = {
    "error": format_value,
    "preview": lambda url: shown_text(("release", "url"), ConfiguredValue(text=url)),
    "report": lambda url: anonymize_text(f'from "{url}" to', []),
    "download": lambda url: str(DownloadError(url, "404")),
}
HIDDEN = {
    "https://me@example.org:HUSH@host/": "https://[secret]@host/",
    "https://HUSH@host/file": "https://[secret]@host/file",
    "s3:https://id:HUSH/HUSH@HUSH@host/bucket": "s3:https://[secret]@host/bucket",
    "qemu+ssh://me:HUSH@host/system": "qemu+ssh://[secret]@host/system",
    "https://host/file?HUSH": "https://host/file?[secret]",
    "https://host/file#HUSH": "https://host/file#[secret]",
    "https://host/file?me@HUSH&key=HUSH": "https://host/file?[secret]",
    "https://host:8443/file?me@HUSH": "https://[secret]",
    "https://me:HUSH?HUSH@host/": "https://[secret]",
}


@pytest.mark.parametrize("print_url", PRINTERS.values(), ids=PRINTERS)
def test_no_secret_of_a_url_is_printed(print_url: Callable[[str], str]) -> None:
    assert [text for text in map(print_url, HIDDEN) if "HUSH" in text] == []


def test_the_rest_of_a_url_stays() -> None:
    assert {url: hide_url_secrets(url) for url in HIDDEN} == HIDDEN
    for text in ("qemu+ssh://root@host/system", "https://host/etcd@3.6/file", "sftp:me@host:/a#b", "why? no"):
        assert hide_url_secrets(text) == text


def test_a_password_with_blanks_and_quotes_is_hidden_in_an_error() -> None:
    assert format_value('https://me:HUSH "HUSH@host/') == '"https://[secret]@host/"'
