"""`help`: prints or searches the manual. It needs no stack, Pulumi or internet access."""

import difflib
import re
import sys
from argparse import ArgumentParser
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.cli.shared.arguments import command_parser
from etcd_cluster.cli.shared.catalog import MODULES, load_command
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import PROGRAM
from etcd_cluster.project.own_package import PACKAGE_FOLDER

MANUAL_FOLDERS = (PACKAGE_FOLDER / "docs", PACKAGE_FOLDER.parent / "docs")  # in a wheel, a checkout
PAGE_LINK = re.compile(r"\]\((docs/|\.\./(?=CHANGELOG))?[\w-]+\.md[#)]")
OPEN_LINKS = f"To open a link to NAME.md, run '{PROGRAM} help NAME'."
SIMILAR = 0.4  # the minimum similarity (0 to 1) for a topic to be suggested
# A heading and the text up to the next one. In a code block, '#' starts a comment.
SECTION = re.compile(r"^#+ ([^\n]+)((?:```.*?```|.)*?)(?=^#+ |\Z)", re.MULTILINE | re.DOTALL)
MAX_SECTIONS = 20  # the result of a search fits on one screen


@dataclass(frozen=True, kw_only=True)
class HelpOptions(CommandOptions):
    """The options of `help`."""

    topic: list[str]

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the topic argument."""
        meaning = "a page, a command, or words to search for; if not set, the pages are listed"
        parser.add_argument("topic", nargs="*", metavar="TOPIC", help=meaning)


def show_help(options: HelpOptions, _stdin: str) -> Answer:
    """Return the requested page, a command's --help, or the sections that contain the words.

    Without a topic, list all pages.
    """
    pages = manual_pages()
    typed = " ".join(options.topic)
    topic = topic_name(typed)
    if not topic:
        return Answer(_topic_list(pages))
    if topic in pages:
        return Answer(_printable(_page_text(topic, pages[topic])))
    if topic in MODULES:
        return Answer(command_parser(load_command(topic)).format_help().rstrip())
    if sections := _sections_containing(typed, pages):
        return Answer(_printable(_section_list(typed, sections)))
    raise _unknown_topic_error(typed, pages)


def manual_pages() -> dict[str, Path]:
    """Return the manual's files by topic. Raise OperationError if the manual is not installed."""
    for folder in MANUAL_FOLDERS:
        if folder.is_dir():
            pages = {path.stem: path for path in folder.glob("*.md")}
            if (changelog := folder.parent / "CHANGELOG.md").is_file():
                pages["changelog"] = changelog
            return dict(sorted(pages.items()))
    raise OperationError(f"the manual is not in {MANUAL_FOLDERS[0]}. Install {PROGRAM} again")


def topic_name(typed: str) -> str:
    """Return the topic name for user input, such as 'recovery' for 'docs/Recovery.md#restore'."""
    path = typed.lower().partition("#")[0].strip()
    name = path.removeprefix("../").removeprefix("./").removeprefix("docs/").removesuffix(".md")
    return re.sub(r"[\s_]+", "-", name)


def _topic_list(pages: Mapping[str, Path]) -> str:
    width = max(map(len, pages), default=0)
    lines = [f"  {topic:{width}}  {_page_title(path)}" for topic, path in pages.items()]
    heading = f"'{PROGRAM} help TOPIC' prints a page of the manual. The topics are:"
    return "\n".join([heading, "", *lines, "", f"'{PROGRAM} --help' lists the commands."])


def _page_title(path: Path) -> str:
    title = re.search(r"^# (.+)", path.read_text(encoding="utf-8"), re.MULTILINE)
    return title[1] if title else ""


def _page_text(topic: str, path: Path) -> str:
    """Return the page, followed by hints on how to open its links and the command's --help."""
    page = path.read_text(encoding="utf-8").rstrip()
    hints = []
    if topic in MODULES:
        hints.append(f"For the options of the command, run '{PROGRAM} {topic} --help'.")
    if PAGE_LINK.search(page):
        hints.append(OPEN_LINKS)
    return "\n".join([page, "", *hints]).rstrip()


def _sections_containing(query: str, pages: Mapping[str, Path]) -> list[tuple[str, str]]:
    """Return the topic and heading of each section that contains `query`, best match first.

    Case and line breaks are ignored. A match in the heading counts most, then the number of
    matches. The changelog comes last, because it describes earlier releases.
    """
    phrase = re.compile(r"\s+".join(map(re.escape, query.split())), re.IGNORECASE)
    ranked = []
    for topic, path in pages.items():
        for heading, text in SECTION.findall(path.read_text(encoding="utf-8")):
            if matches := phrase.findall(f"{heading}\n{text}"):
                rank = (topic == "changelog", not phrase.search(heading), -len(matches))
                ranked.append((rank, topic, heading))
    return [(topic, heading) for _, topic, heading in sorted(ranked)]


def _section_list(query: str, sections: Sequence[tuple[str, str]]) -> str:
    shown = sections[:MAX_SECTIONS]
    width = max(len(topic) for topic, _ in shown)
    lines = [f"  {topic:{width}}  {heading}" for topic, heading in shown]
    title = f"Sections of the manual that contain '{query}' ({len(shown)} of {len(sections)}):"
    topic = shown[0][0]
    hint = f"To read a section, open its page. For the first one, run '{PROGRAM} help {topic}'."
    return "\n".join([title, "", *lines, "", hint])


def _printable(text: str) -> str:
    """Replace the characters that a terminal without UTF-8 cannot display."""
    encoding = sys.stdout.encoding or "utf-8"
    return text.encode(encoding, errors="replace").decode(encoding)


def _unknown_topic_error(typed: str, pages: Collection[str]) -> InvalidInputError:
    topic = topic_name(typed)
    commands = [name for name in MODULES if load_command(name).group is not CommandGroup.PULUMI]
    names = [*pages, *commands]
    nearest = [name for name in names if name.startswith(topic)]
    if not nearest:
        nearest = difflib.get_close_matches(topic, names, n=1, cutoff=SIMILAR)
    suggestion = f" Did you mean '{PROGRAM} help {nearest[0]}'?" if nearest else ""
    return InvalidInputError(
        f"'{typed}' is not a topic, and no section of the manual contains it.{suggestion}\n"
        f"The topics are: {', '.join(pages)}"
    )


COMMAND = Subcommand(
    name="help",
    group=CommandGroup.MANUAL,
    summary="print a page of the manual, search it for a word, or list the pages",
    example="recovery",
    changes=Scope.NOTHING,
    options=HelpOptions,
    action=show_help,
    stack_option=None,
)
