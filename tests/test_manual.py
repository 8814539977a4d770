"""The README and the pages of docs/ lead nowhere that does not exist, and their examples are valid."""

import re
from pathlib import Path

import pytest
import yaml

from etcd_cluster.cli.shared.catalog import MODULES
from etcd_cluster.config.parse import parse
from tests.config.fixtures import SHA256, FakeFiles, filled_in

PROJECT = Path(__file__).parents[1]
MANUAL = sorted((PROJECT / "docs").glob("*.md"))
PAGES = [PROJECT / "README.md", PROJECT / "CONTRIBUTING.md", *MANUAL]
LINK_WITHIN_MANUAL = re.compile(r"([\w-]+\.md)?(#.+)?")  # `make docs` checks these


def anchors(page: Path) -> set[str]:
    headings = re.findall(r"^#+ (.+)", page.read_text(), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings}


def leads_somewhere(page: Path, link: str) -> bool:
    name, _, anchor = link.partition("#")
    target = page.parent / name if name else page
    return target.exists() and (not anchor or anchor in anchors(target))


@pytest.mark.parametrize("page", [*sorted(PROJECT.glob("*.md")), *MANUAL], ids=lambda page: page.name)
def test_every_link_that_make_docs_does_not_check_leads_to_a_file_and_a_heading(page: Path) -> None:
    links = re.findall(r"\]\((?!https:)([^)]+)\)", page.read_text())
    if page in MANUAL:
        links = [link for link in links if not LINK_WITHIN_MANUAL.fullmatch(link)]
    assert [link for link in links if not leads_somewhere(page, link)] == []


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_every_source_file_that_a_page_names_exists(page: Path) -> None:
    """Paths begin at the top level, or in the package."""
    starts = [PROJECT, PROJECT / "etcd_cluster"]
    paths = re.findall(r"`([a-z_]+/[a-z_/]+\.(?:py|sh))`", page.read_text())
    assert [path for path in paths if not any((start / path).exists() for start in starts)] == []


def test_only_the_page_for_maintainers_names_the_command_that_stacks_have_recorded() -> None:
    assert {page.name for page in PAGES if "-m operations" in page.read_text()} <= {"architecture.md"}


def test_the_examples_of_clusters_are_accepted_with_their_checksums_and_keys() -> None:
    pages = "".join((PROJECT / "docs" / name).read_text() for name in ("create.md", "vms.md"))
    page = filled_in(pages).replace("sha256: ...", f"sha256: {SHA256}")
    examples = re.findall(r"```yaml\n(config:.*?)```", page, re.DOTALL)
    assert len(examples) >= 2
    for example in examples:
        config = {key.partition(":")[2]: value for key, value in yaml.safe_load(example)["config"].items()}
        assert len(parse(config, files=FakeFiles()).members) == 3


def test_the_words_by_which_people_find_their_trouble_are_those_of_the_program() -> None:
    index = (PROJECT / "docs/troubleshooting.md").read_text().partition("\n## ")[0]
    source = "".join(path.read_text() for path in (PROJECT / "etcd_cluster").rglob("*.py"))
    quoted = re.findall(r'"([^"]+)"', index)
    assert quoted
    assert [phrase for phrase in quoted if phrase not in source] == []


@pytest.mark.parametrize("name", ["troubleshooting.md", "recovery.md", "recovery-by-hand.md", "keys.md"])
def test_each_command_for_an_incident_can_be_pasted_and_names_its_stack(name: str) -> None:
    page = (PROJECT / "docs" / name).read_text()
    in_blocks = re.findall(r"^ *((?:pulumi|etcd-cluster) .*)", page, re.MULTILINE)
    in_sentences = re.findall(r"\b(?:[Rr]un|then)\s+`([^`]+)`", page)
    assert in_blocks or in_sentences
    assert [line for line in in_sentences if line.split()[0] in MODULES] == []
    ours = [line for line in in_blocks + in_sentences if re.match("pulumi (?!stack init)|etcd-cluster ", line)]
    assert [line for line in ours if "--stack" not in line] == []
