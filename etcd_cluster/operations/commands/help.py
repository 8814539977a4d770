"""`help`: prints a page of the manual. It needs no stack, Pulumi or internet access."""

import difflib
import re
import sys
from argparse import ArgumentParser
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from pathlib import Path

from etcd_cluster.operations.commands.shared.arguments import command_parser
from etcd_cluster.operations.commands.shared.catalog import MODULES, load_command
from etcd_cluster.operations.commands.shared.declaration import (
    Answer,
    CommandGroup,
    CommandOptions,
    Subcommand,
)
from etcd_cluster.operations.commands.shared.own_package import PACKAGE_FOLDER
from etcd_cluster.operations.errors import InvalidInputError, OperationError
from etcd_cluster.operations.invocation import PROGRAM

MANUAL_FOLDERS = (PACKAGE_FOLDER / "docs", PACKAGE_FOLDER.parent / "docs")  # in a wheel, a checkout
PAGE_LINK = re.compile(r"\]\((docs/|\.\./(?=CHANGELOG))?[\w-]+\.md[#)]")
OPEN_LINKS = f"To open a link to NAME.md, run '{PROGRAM} help NAME'."
SIMILAR = 0.4  # the minimum similarity (0 to 1) for a topic to be suggested


@dataclass(frozen=True, kw_only=True)
class HelpOptions(CommandOptions):
    """The options of `help`."""

    words: list[str]

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the topic argument."""
        topic = "a page of the manual, or a command; if not set, the pages are listed"
        parser.add_argument("words", nargs="*", metavar="TOPIC", help=topic)


def show_help(options: HelpOptions, _stdin: str) -> Answer:
    """Return the requested manual page, else that command's --help. Without a topic, list all."""
    pages = manual_pages()
    topic = topic_name(" ".join(options.words))
    if not topic:
        return Answer(_topic_list(pages))
    if topic in pages:
        return Answer(_page_text(topic, pages[topic]))
    if topic in MODULES:
        return Answer(command_parser(load_command(topic)).format_help().rstrip())
    raise _unknown_topic_error(topic, pages)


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
    text = "\n".join([page, "", *hints]).rstrip()
    # A terminal that does not use UTF-8 cannot display some characters.
    encoding = sys.stdout.encoding or "utf-8"
    return text.encode(encoding, errors="replace").decode(encoding)


def _unknown_topic_error(topic: str, pages: Collection[str]) -> InvalidInputError:
    commands = [name for name in MODULES if load_command(name).group is not CommandGroup.PULUMI]
    names = [*pages, *commands]
    nearest = [name for name in names if name.startswith(topic)]
    if not nearest:
        nearest = difflib.get_close_matches(topic, names, n=1, cutoff=SIMILAR)
    suggestion = f" Did you mean '{PROGRAM} help {nearest[0]}'?" if nearest else ""
    return InvalidInputError(
        f"the manual has no topic '{topic}'.{suggestion}\nThe topics are: {', '.join(pages)}"
    )


COMMAND = Subcommand(
    name="help",
    group=CommandGroup.MANUAL,
    summary="print a page of the manual; without a topic, list the pages",
    example="recovery",
    options=HelpOptions,
    action=show_help,
    stack_option=None,
)
