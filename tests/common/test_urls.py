"""No place that prints a URL prints its secrets."""

from collections.abc import Callable
from functools import cache
from itertools import product

import pytest
from pydantic import create_model

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.config import partial
from etcd_cluster.config.errors import InvalidConfigError, Violation, format_value
from etcd_cluster.config.parse import parse
from etcd_cluster.config.values import ConfiguredValue
from etcd_cluster.local.downloads import DownloadError
from etcd_cluster.local.progress import bounded_text
from etcd_cluster.preflight.finding import error
from etcd_cluster.review.changes import shown_text
from etcd_cluster.workflows.report.anonymous import anonymize_text
from tests.config.edits import DECLARED, EXAMPLES, PLAIN, with_values
from tests.config.fixtures import FakeFiles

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


WITHOUT_SCHEME = {
    "me:HUSH@mirror/file": "[secret]@mirror/file",
    "me:HUSH@mirror": "[secret]@mirror",
    "HUSH@mirror/file": "[secret]@mirror/file",
    "mirror/file?token=HUSH": "mirror/file?[secret]",
    "mirror:8443/file#HUSH": "mirror:8443/file#[secret]",
    "s3:id:HUSH@host/bucket": "[secret]@host/bucket",
    "sftp:me:HUSH@host:/path": "[secret]@host:/path",
}


def test_a_url_without_a_scheme_loses_its_secrets_too() -> None:
    assert {url: hide_url_secrets(url) for url in WITHOUT_SCHEME} == WITHOUT_SCHEME
    for text in ("root@host", "/mnt/a#b", "./why?x", "52:54:00:00:00:01", "qemu+ssh://host/system?keyfile=/k"):
        assert hide_url_secrets(text) == text


@pytest.mark.parametrize(
    "render",
    [
        lambda text: str(OperationError(text, fix_option(UP))),
        lambda text: str(Violation(key="k", value=None, problem=text, fix=text)),
        lambda text: error("release", text, "").found,
        bounded_text,
    ],
    ids=["error", "configuration", "preflight", "progress"],
)
def test_a_message_loses_the_secrets_of_its_urls_when_it_is_rendered(render: Callable[[str], str]) -> None:
    assert [url for url in HIDDEN if "HUSH" in render(f"no answer from {url}, or '{url}'.")] == []
    assert "from https://host/a?[secret], or" in render("from https://host/a?HUSH, or")


def configurations() -> list[dict]:
    """Together they have every key. The second half has the errors that a missing checksum causes."""
    examples = [with_values(PLAIN, given) for given, _ in EXAMPLES]
    no_checksums = {"release.sha256": None, "backup.restic.sha256": None, "image.sha256": None}
    lacking = [{key: None for key in no_checksums if key.partition(".")[0] in one} for one in examples]
    return [*examples, *map(with_values, examples, lacking, strict=True)]


def places() -> list[tuple[str, dict]]:
    """Return each key with one configuration for each variant of the section that contains the key."""
    distinct: dict[tuple[str, str], tuple[str, dict]] = {}
    for config, key in product(configurations(), DECLARED):
        section = key.partition(".")[0]
        if section in config or section == key:
            distinct.setdefault((key, repr(config.get(section))), (key, config))
    return list(distinct.values())


@pytest.mark.slow
def test_no_error_of_any_key_prints_the_secret_of_a_url(monkeypatch: pytest.MonkeyPatch) -> None:
    """Any key can hold a URL by mistake, so all keys get valid, invalid and misplaced ones."""
    # Otherwise, a third of the time goes into building the same models for invalid sections.
    monkeypatch.setattr(partial, "create_model", cache(create_model))
    urls = ["https://mirror.example/etcd.tar.gz?token=HUSH", "https://me:HUSH@mirror/x", "me:HUSH@mirror/x"]
    violations: set[Violation] = set()
    for (key, config), url in product(places(), urls):
        try:
            parse(with_values(config, {key: url}), files=FakeFiles(absent=frozenset(urls)))
        except InvalidConfigError as refused:
            violations.update(refused.violations)
    assert {one.key for one in violations if "HUSH" in str(one)} == set()
