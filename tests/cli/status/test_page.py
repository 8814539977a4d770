"""`status --html`."""

import re
from datetime import UTC, datetime
from html.parser import HTMLParser
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.cli.status.page import BAD, GOOD, status_page, write_page
from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.workflows.status.model import ClusterStatus, build_status
from tests.cli.inspections import INSPECTED
from tests.helpers.generated_observations import confirmed

NOW = datetime(2026, 12, 24, 12, tzinfo=UTC)


def current(**changes: object) -> ClusterStatus:
    seen, wanted = confirmed()
    return copy_with(
        build_status(copy_with(seen, inspections=dict.fromkeys(("m1", "m2", "m3"), INSPECTED)), wanted), **changes
    )


class PageTexts(HTMLParser):
    """The visible text, and the elements that are still open."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.texts: list[str] = []
        self.open: list[str] = []
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:  # noqa: ARG002
        if tag != "meta":
            self.open.append(tag)

    def handle_endtag(self, tag: str) -> None:
        assert self.open.pop() == tag

    def handle_data(self, data: str) -> None:
        if "style" not in self.open and data.strip():
            self.texts.append(data.strip())


def test_the_page_has_the_table_and_the_plan() -> None:
    shown = PageTexts(status_page(current(), NOW))
    assert shown.open == []
    assert {"m1 (leader)", "m2", "m3", "192.0.2.1", "plan: nothing to change", GOOD} <= {*shown.texts}
    assert any("2026-12-24 12:00 UTC" in text for text in shown.texts)


def test_the_page_says_if_something_is_wrong() -> None:
    members = current().members
    ill = copy_with(members[0], health="etcd does not answer clients")
    shown = PageTexts(status_page(current(members=(ill, *members[1:]), problems=("m1 is not healthy",)), NOW)).texts
    assert {BAD, "UNHEALTHY", "m1: etcd does not answer clients"} <= {*shown}


def test_text_from_a_host_cannot_become_html() -> None:
    text = "192.0.2.9: <script>alert(1)</script>"
    html = status_page(current(findings=(ClusterFinding(kind="rejected_client", message=text),)), NOW)
    assert "<script" not in html
    assert f"warning: {text}" in PageTexts(html).texts


def test_the_page_refers_to_no_other_file() -> None:
    assert not re.search(r"https?:|//|src=|href=|url\(|@import|<script|<link", status_page(current(), NOW))


def test_an_error_names_the_file_that_cannot_be_written(tmp_path: Path) -> None:
    with pytest.raises(OperationError, match=r"no/status\.html cannot be written: No such file or directory"):
        write_page(str(tmp_path / "no" / "status.html"), current())
    write_page(str(tmp_path / "status.html"), current())
    assert (tmp_path / "status.html").read_text().startswith("<!DOCTYPE html>")
