"""All shell for hosts has one library, and each script has the parts of it that it calls."""

import re
import subprocess
from collections import Counter
from pathlib import Path

import pytest

from etcd_cluster.shell import library

PACKAGE = library.FOLDER.parent
PARTS = sorted(library.FOLDER.glob("*.sh"))
# The scripts, each with the part that it gets without a line of its own.
FIRST_PARTS = {
    **dict.fromkeys(sorted(PACKAGE.glob("ssh/scripts/**/*.sh")), "for_commands"),
    **dict.fromkeys(sorted(PACKAGE.glob("components/remote/scripts/*.sh")), "for_install"),
}
PROGRAMS = [
    path
    for folder in ("backup", "check", "defrag", "textfile")
    for path in sorted((PACKAGE / "etcd" / folder).iterdir())
    if not path.suffix
]
FROM_ELSEWHERE = {
    "etcd/backup/drill-inside": {"etcdctl"},  # the program, in the PATH of the sandbox
    "etcd/check/snapshot": {"undamaged"},  # from checksum.sh of the same file set
}
REPLACED = {
    "etcd/backup/backup": {"fail"},  # also records the failure
    "etcd/defrag/run": {"fault"},  # prints a sentence
}
DEFINITION = re.compile(r"^(\w+)\(\) [{(]", re.MULTILINE)
CALL = re.compile(
    r"(?:^ *|[$<]\(|[|&;!{] |\b(?:if|elif|until|while|then|else|do|attempt \w+) |trap '?)(?=(\w+)(?:[ ;)]|$))",
    re.MULTILINE,
)
FILE_BESIDE = re.compile(r'^source "(?:\$\(dirname "\$0"\)|\$HERE|\$\{0%/\*\})/(lib|history|upkeep)"$', re.MULTILINE)


def short_name(path: Path) -> str:
    return str(path.relative_to(PACKAGE))


def definitions(text: str) -> list[str]:
    return DEFINITION.findall(text)


def calls(text: str) -> set[str]:
    return set(CALL.findall(library.without_comments(text)))


def whole_text(path: Path) -> str:
    """Everything that the shell on the host reads for this file."""
    if path in FIRST_PARTS:
        return library.script_text(FIRST_PARTS[path], path)
    if path.name in {"history", "upkeep"}:  # their programs source `lib` first
        return library.program_text(path.with_name("lib")) + library.program_text(path)
    sourced = [path.with_name(name) for name in FILE_BESIDE.findall(path.read_text())]
    return "".join(map(library.program_text, [*sourced, path]))


def parsed(text: str) -> str:
    """The commands as bash prints them: without comments, and in its own format."""
    function = f"script() {{\n{text}\n}}\ndeclare -f script\n"
    return subprocess.run(["bash", "-s"], input=function, capture_output=True, text=True, check=True).stdout


FUNCTIONS = Counter(name for part in PARTS for name in definitions(part.read_text()))


def test_a_part_is_included_once_with_the_parts_that_it_names() -> None:
    text = library.with_parts(library.source_line("staging") + library.source_line("space") + "# stays\n")
    assert [definitions(text).count(name) for name in ("begin_staging", "check_space", "has_data")] == [1, 1, 0]
    assert "$LIBRARY" not in text
    assert text.endswith("}\n# stays\n")


def test_the_library_defines_each_function_once() -> None:
    # etcdctl.sh ignores the environment, and etcdctl_for_users.sh does not. No script has both.
    assert [name for name, count in FUNCTIONS.items() if count > 1] == ["here"]


@pytest.mark.parametrize("path", [*FIRST_PARTS, *PROGRAMS], ids=short_name)
def test_a_script_defines_no_function_of_the_library(path: Path) -> None:
    assert {*definitions(path.read_text())} & {*FUNCTIONS} == REPLACED.get(short_name(path), set())


@pytest.mark.parametrize("path", [*FIRST_PARTS, *PROGRAMS], ids=short_name)
def test_a_script_has_every_function_of_the_library_that_it_calls(path: Path) -> None:
    text = whole_text(path)
    assert (calls(text) & {*FUNCTIONS}) - {*definitions(text)} == FROM_ELSEWHERE.get(short_name(path), set())
    assert "$LIBRARY" not in library.without_comments(text)


@pytest.mark.parametrize("path", FIRST_PARTS, ids=short_name)
def test_a_script_names_only_parts_that_it_uses(path: Path) -> None:
    text = path.read_text()
    parts = {name: (library.FOLDER / name).read_text() for name in re.findall(r"\$LIBRARY/(\w+\.sh)", text)}
    for name, part in parts.items():
        others = text + "".join(other for other in parts.values() if other != part)
        variables = re.findall(r"^([A-Z_]+)=", part, re.MULTILINE)
        has_variable = any(f"${variable}" in others for variable in variables)
        assert has_variable or calls(others) & {*definitions(part)}, name


@pytest.mark.parametrize("path", [*FIRST_PARTS, *PARTS], ids=short_name)
def test_a_file_has_the_same_commands_without_its_comments(path: Path) -> None:
    """A line in a quoted text can look like a comment."""
    assert parsed(library.without_comments(path.read_text())) == parsed(path.read_text())


def test_no_script_gives_a_file_to_sync_itself() -> None:
    direct = re.compile(r"(?<![\w/-])sync +[\"$./{]")
    texts = {short_name(path): library.without_comments(path.read_text()) for path in [*FIRST_PARTS, *PROGRAMS, *PARTS]}
    assert [name for name, text in texts.items() if direct.search(text)] == []


@pytest.mark.parametrize(("maker", "option"), [("GNU", ""), ("uutils", "--data ")])
def test_only_the_sync_of_uutils_gets_an_option(tmp_path: Path, maker: str, option: str) -> None:
    sync = tmp_path / "sync"
    sync.write_text(f'#!/bin/sh\nif [ "$1" = --version ]; then echo "sync ({maker} coreutils)"; else echo "$*"; fi\n')
    sync.chmod(0o755)
    text = library.with_parts(f"PATH={tmp_path}:$PATH\n{library.source_line('sync')}sync_files a b; sync_found {sync}")
    assert subprocess.check_output(["bash", "-euc", text], text=True) == f"{option}a b\n{option}{sync}\n"
