"""`make docs`: the manual as a site that needs no internet."""

import re
from pathlib import Path

import pytest

from website.build import build, navigation
from website.pages import ManualError, convert

INDEX = "# All\n## Start\n| page |\n| --- |\n| [b](b.md) |\n\n## For maintainers\n| page |\n| --- |\n| [a](a.md) |\n"


@pytest.fixture
def docs(tmp_path: Path) -> Path:
    folder = tmp_path / "docs"
    folder.mkdir()
    for name, text in {"index.md": INDEX, "a.md": "# A\n## `a.b`: c / d\n", "b.md": "# B\n"}.items():
        (folder / name).write_text(text)
    return folder


def test_the_navigation_has_the_sections_of_the_index(docs: Path) -> None:
    assert navigation(docs) == [{"All pages": "index.md"}, {"Start": ["b.md"]}, {"For maintainers": ["a.md"]}]


@pytest.mark.parametrize("times", [0, 2])
def test_a_page_that_the_index_does_not_list_once_is_an_error(docs: Path, times: int) -> None:
    (docs / "new.md").write_text("# New\n")
    (docs / "index.md").write_text(INDEX + times * "| [new](new.md) |\n")
    with pytest.raises(ManualError, match=r"must list once: new\.md"):
        navigation(docs)


@pytest.mark.slow
@pytest.mark.parametrize("link", ["missing.md", "a.md#missing", "#missing"])
def test_a_broken_link_or_anchor_fails_the_build_and_its_page_is_named(docs: Path, tmp_path: Path, link: str) -> None:
    (docs / "b.md").write_text(f"# B\n1. See [this]({link}).\n")
    with pytest.raises(ManualError, match=r"b\.md:\d") as error:
        build(docs, tmp_path)
    assert "Traceback" not in str(error.value)


@pytest.mark.slow
def test_the_site_keeps_the_steps_and_anchors_of_github_and_loads_only_its_own_files(
    docs: Path, tmp_path: Path
) -> None:
    (docs / "b.md").write_text("# B\nSteps:\n1. Run:\n   ```\n   true\n   ```\n2. See [this](a.md#ab-c--d).\n")
    build(docs, tmp_path)
    page = (tmp_path / "site/b.html").read_text()
    assert re.search(r"<ol>\s*<li>.*Run:.*<pre>.*</li>\s*<li>.*a\.html#ab-c--d.*</ol>", page, re.DOTALL)
    loaded = re.findall(r'<(?:script|link|img)\b[^>]*\b(?:src|href)="([^"]+)"', page)
    assert any("iframe-worker" in name for name in loaded)
    assert [name for name in loaded if not (tmp_path / "site" / name).is_file()] == []


def test_a_pipe_in_a_table_stays_in_its_cell() -> None:
    assert convert("| a |\n| - |\n| `b \\| c` or d \\| e |\n").splitlines()[-1] == "| `b | c` or d \\| e |"


def test_a_link_out_of_the_manual_becomes_a_path() -> None:
    assert convert("See [the notes](../CHANGELOG.md#x).") == "See the notes (`CHANGELOG.md` in the repository).\n"


def test_a_flowchart_becomes_a_list_of_its_paths() -> None:
    page = '```mermaid\nflowchart LR\n  a["file"] --> b[("state")]\n  b -->|"SSH"| c["hosts"]\n```\n'
    assert convert(page) == "- **file** → **state**\n- **state** → *SSH* → **hosts**\n"


def test_a_diagram_that_cannot_be_converted_is_an_error() -> None:
    with pytest.raises(ManualError, match="cannot convert this line of a diagram: a->>b: hello"):
        convert("```mermaid\nsequenceDiagram\n  a->>b: hello\n```\n")
