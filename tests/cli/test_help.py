"""`etcd-cluster help`: the manual without internet."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.cli import help as help_command
from etcd_cluster.cli.help import MAX_SECTIONS, OPEN_LINKS
from etcd_cluster.cli.shared.catalog import MODULES, load_command
from etcd_cluster.cli.shared.declaration import CommandGroup
from tests.cli.calls import PROGRAM, PROJECT, answer_of, run_program
from tests.helpers import released

PAGES = {path.stem: path.read_text() for path in (PROJECT / "docs").glob("*.md")}
PAGES["changelog"] = (PROJECT / "CHANGELOG.md").read_text()
REFERENCE = re.compile(r"""(?:etcd-cluster help |manual_page\(["'])([a-z][a-z-]*)(?:#([\w-]+))?""")

LIST_COMMANDS = "from etcd_cluster.cli.shared.catalog import MODULES; print(*MODULES)"  # of 0.9.0


@pytest.fixture
def manual(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder of the manual in a wheel. Another package has left a folder `docs` beside ours."""
    folders = (tmp_path / "etcd_cluster/docs", tmp_path / "docs")
    for folder in folders:
        folder.mkdir(parents=True)
    (folders[1] / "stranger.md").write_text("# Another package\n")
    monkeypatch.setattr(help_command, "MANUAL_FOLDERS", folders)
    return folders[0]


def references() -> Iterator[tuple[Path, str, str]]:
    """The file, the topic and the anchor of each place that sends a person to the manual."""
    for folder in ("etcd_cluster", "components", "config", "examples"):
        for path in (PROJECT / folder).rglob("*"):
            if path.is_file() and path.suffix != ".pyc":
                for topic, anchor in REFERENCE.findall(path.read_text(errors="replace")):
                    yield path, topic, anchor


def found_headings(*arguments: str) -> list[str]:
    return re.findall(r"^  \S+ +(.+)$", answer_of("help", *arguments).text, re.MULTILINE)


def anchors(page: str) -> set[str]:
    headings = re.findall(r"^#+ (.+)", page, re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


@pytest.mark.parametrize("topic", sorted(PAGES))
def test_every_page_is_printed_whole(topic: str) -> None:
    assert answer_of("help", topic).text.startswith(PAGES[topic].rstrip())


@pytest.mark.parametrize(
    "typed",
    [
        ["Recovery-By-Hand"],
        ["recovery-by-hand.md"],
        ["docs/recovery-by-hand.md#steps"],
        ["./docs/RECOVERY-BY-HAND.MD"],
        ["recovery-by-hand#steps"],
        [" recovery_by_hand "],
        ["recovery", "by", "hand"],
    ],
)
def test_a_topic_is_found_as_people_type_it(typed: list[str]) -> None:
    assert answer_of("help", *typed) == answer_of("help", "recovery-by-hand")


def test_without_a_topic_all_topics_are_listed_with_their_titles() -> None:
    listed = dict(re.findall(r"^  (\S+) +(.+)$", answer_of("help").text, re.MULTILINE))
    assert list(listed) == sorted(PAGES)
    assert all(f"# {title}\n" in PAGES[topic] for topic, title in listed.items())


def test_every_topic_of_release_0_9_0_still_leads_to_its_text(tmp_path: Path) -> None:
    release = released.checkout(tmp_path, released.V0_9_0)
    for topic in ["changelog", *(page.stem for page in release.glob("docs/*.md"))]:
        assert topic in PAGES
        assert answer_of("help", topic).text.startswith(PAGES[topic].rstrip())
    commands = subprocess.check_output([sys.executable, "-c", LIST_COMMANDS], cwd=release, text=True).split()
    assert "free-space" in commands
    for command in commands:
        assert f"etcd-cluster {command} " in answer_of("help", command).text


def test_a_word_that_is_not_a_topic_lists_the_sections_that_contain_it(manual: Path) -> None:
    (manual / "disk.md").write_text("# Disks\nNothing.\n## Size\nRaise the QUOTA.\n## Mounts\nNothing.\n")
    (manual / "maintenance.md").write_text("# Maintenance\nEach member has a quota.")
    assert answer_of("help", "Quota").text.splitlines() == [
        "Sections of the manual that contain 'Quota' (2 of 2):",
        "",
        "  disk         Size",
        "  maintenance  Maintenance",
        "",
        "To read a section, open its page. For the first one, run 'etcd-cluster help disk'.",
    ]


def test_matches_in_headings_come_first_then_frequent_ones_and_the_changelog_last(manual: Path) -> None:
    (manual / "page.md").write_text("# Once\nquota\n## Twice\nquota, quota\n### The quota\n")
    (manual.parent / "CHANGELOG.md").write_text("# New quota\nquota, quota, quota\n")
    assert found_headings("quota") == ["The quota", "Twice", "Once", "New quota"]


@pytest.mark.parametrize("typed", [["quota_bytes"], ["is", "full"], ["is  full"], ["(2*n)"], ["größe"]])
def test_keys_phrases_and_special_characters_are_found_as_typed(manual: Path, typed: list[str]) -> None:
    (manual / "page.md").write_text("# Page\n## Größe\nIf the disk is\n  full, set `quota_bytes` (2*n).\n")
    assert found_headings(*typed) == ["Größe"]


def test_a_comment_in_a_code_block_is_not_a_section(manual: Path) -> None:
    (manual / "page.md").write_text("# Page\n```sh\n# a comment\nquota\n```\n## Next\n```\nquota\n```\n")
    assert found_headings("quota") == ["Next", "Page"]


def test_a_frequent_word_lists_one_screen_of_sections_and_counts_all(manual: Path) -> None:
    (manual / "page.md").write_text(50 * "## Section\nquota\n")
    assert len(found_headings("quota")) == MAX_SECTIONS
    assert f"({MAX_SECTIONS} of 50)" in answer_of("help", "quota").text


def test_a_search_exits_with_code_0_if_it_finds_a_section_and_otherwise_with_code_2() -> None:
    found, missing = run_program("help", "quorum"), run_program("help", "xylophone")
    assert (found.returncode, found.stderr) == (0, "")
    assert (missing.returncode, missing.stdout) == (2, "")
    assert "'xylophone' is not a topic, and no section of the manual contains it." in missing.stderr


@pytest.mark.parametrize(
    ("typed", "nearest"), [("recovry", "recovery"), ("certifcates", "certificates"), ("stauts", "status")]
)
def test_an_unknown_topic_names_the_nearest_one(typed: str, nearest: str) -> None:
    with pytest.raises(
        InvalidInputError, match=f"'{typed}' is not a topic.* Did you mean 'etcd-cluster help {nearest}'"
    ):
        answer_of("help", typed)


@pytest.mark.parametrize("internal", [name for name in MODULES if load_command(name).group is CommandGroup.PULUMI])
@pytest.mark.usefixtures("manual")
def test_an_unknown_topic_suggests_no_internal_command(internal: str) -> None:
    for typed in (internal[:-1], f"{internal}x"):  # the start of the name, and a similar name
        with pytest.raises(InvalidInputError, match=f"'{typed}' is not a topic") as error:
            answer_of("help", typed)
        assert f"help {internal}'" not in str(error.value)


@pytest.mark.usefixtures("manual")
def test_an_unknown_topic_suggests_a_command_for_users() -> None:
    with pytest.raises(InvalidInputError, match="Did you mean 'etcd-cluster help free-space'"):
        answer_of("help", "free-spac")


@pytest.mark.parametrize("typed", ["???", "../LICENSE.md"])
def test_what_is_no_page_of_the_manual_gets_the_list_of_topics(typed: str) -> None:
    with pytest.raises(InvalidInputError, match=r"\nThe topics are: access, adoption, alerts, "):
        answer_of("help", typed)


def test_a_command_without_a_page_prints_its_options() -> None:
    assert answer_of("help", "free-space").text.startswith("usage: etcd-cluster free-space ")


def test_a_page_with_the_name_of_a_command_says_where_the_options_are() -> None:
    assert "run 'etcd-cluster backup --help'" in answer_of("help", "backup").text.removeprefix(PAGES["backup"])


def test_a_page_with_links_ends_with_one_line_on_how_to_open_them(manual: Path) -> None:
    (manual / "linked.md").write_text("# Linked\n[One](plain.md), [two](plain.md#part)\n")
    (manual / "plain.md").write_text("# Plain\n[etcd](https://etcd.io/README.md)\n")
    assert answer_of("help", "linked").text == f"# Linked\n[One](plain.md), [two](plain.md#part)\n\n{OPEN_LINKS}"
    assert OPEN_LINKS not in answer_of("help", "plain").text


def test_a_wheel_has_its_pages_inside_the_package(manual: Path) -> None:
    (manual / "ours.md").write_text("# Ours\n")
    assert re.findall(r"^  (\S+)", answer_of("help").text, re.MULTILINE) == ["ours"]


def test_an_installation_without_the_manual_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(help_command, "MANUAL_FOLDERS", (tmp_path / "docs",))
    with pytest.raises(OperationError, match=r"the manual is not in .*docs\. Install etcd-cluster again"):
        answer_of("help")


def test_every_topic_and_heading_that_messages_scripts_and_alerts_name_exists() -> None:
    named = list(references())
    assert {"alerts", "certificates", "recovery"} <= {topic for _, topic, _ in named}
    for path, topic, anchor in named:
        assert topic in PAGES, path
        assert not anchor or anchor in anchors(PAGES[topic]), path


def test_the_manual_needs_no_pulumi_and_no_terminal_with_utf_8() -> None:
    topic = max(PAGES, key=lambda topic: not PAGES[topic].isascii())
    done = run_program("help", topic, env={"PATH": "", "PYTHONIOENCODING": "ascii"})
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.startswith(PAGES[topic].partition("\n")[0])


@pytest.mark.parametrize("arguments", [["help"], ["help", "configuration"], ["help", "--help"]])
def test_a_reader_that_has_closed_the_pipe_causes_no_error(arguments: list[str]) -> None:
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "w") as pipe:
        done = subprocess.run([*PROGRAM, *arguments], cwd=PROJECT, stdout=pipe, stderr=subprocess.PIPE, text=True)
    assert (done.returncode, done.stderr) == (0, "")
