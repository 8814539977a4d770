"""Every fix has the same layout. The walk checks the same rules for each refusal and finding that it sees."""

import ast
import re
import subprocess
from typing import get_args

import pytest

from etcd_cluster.advice import fixes
from etcd_cluster.advice.actions import AGAIN, REFRESH, UP, MoveAway, OnHost
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.text_layout import wrap_for_pulumi, wrap_text
from tests.helpers.layout_rules import check_layout
from tests.helpers.sources import PROJECT, parse_file, source_files

ACTIONS = get_args(get_args(fixes.Action)[0])
LONG = " ".join(["a condition with many words"] * 6)
VALUES = {"members": ("m1", "m2"), "paths": ("/a b",), "arguments": ("status",), "part": "host", "text": LONG}


def example(kind):
    required = [name for name, field in kind.model_fields.items() if field.is_required()]
    return kind(**{name: VALUES.get(name, "systemctl") for name in required})


@pytest.mark.parametrize("kind", ACTIONS)
def test_each_action_fits_alone_in_a_list_and_as_an_alternative(kind) -> None:
    action = example(kind)
    options = (
        fix_option(action),
        fix_option(action, action, UP, when=LONG, note=f"{LONG}."),
        fix_option(action, AGAIN),
        fix_option(action),
    )
    check_layout(str(RefusalError(LONG, *options)))


def test_a_refusal_has_the_problem_and_the_steps_of_each_option() -> None:
    stop = OnHost(members=("m2",), command="systemctl stop etcd")
    error = RefusalError(
        "m2 is a clone",
        fix_option(stop, REFRESH, AGAIN),
        fix_option(stop, AGAIN),
        fix_option(UP, when="it is not", note="That is safe."),
    )
    assert str(error).splitlines() == [
        "m2 is a clone.",
        "To fix this:",
        "  1. On m2, run as root:",
        "       systemctl stop etcd",
        "  2. In the project directory, run:",
        "       pulumi refresh",
        "  3. Run the command again.",
        "Alternatively, on m2, run as root:",
        "  systemctl stop etcd",
        "Then run the command again.",
        "If it is not, in the project directory, run:",
        "  pulumi up",
        "That is safe.",
    ]


@pytest.mark.parametrize("wrong", ["Run:\n  pulumi up.", "Run:\n  pulumi up\n, then wait", "Do:\n  1. A.\n  3. B."])
def test_the_rules_notice_a_wrong_layout(wrong) -> None:
    with pytest.raises(AssertionError):
        check_layout(wrong)


def test_prose_is_broken_but_no_path_and_no_command(monkeypatch) -> None:
    monkeypatch.delenv("COLUMNS")
    path, command = "/a-long-directory" * 8, f"  echo {LONG}"
    wrapped = wrap_for_pulumi(f"{LONG} {path} {LONG}:\n{command}", "warning: ")
    lines = f"warning: {wrapped}".splitlines()
    assert [line for line in lines if len(line) > 96] == [path, command]
    assert wrap_text(wrapped) == wrapped


def test_the_command_that_moves_files_aside_works_when_pasted(tmp_path) -> None:
    (tmp_path / "a b").write_text("kept")
    command = MoveAway(members=("m1",), paths=(f"{tmp_path}/a b", f"{tmp_path}/missing")).command
    subprocess.run(["sh", "-ec", command.replace("/root/", f"{tmp_path}/")], check=True)
    assert [file.read_text() for file in tmp_path.glob("etcd-aside.*/*")] == ["kept"]


def test_no_message_tells_the_reader_to_run_a_command_within_a_sentence() -> None:
    """Only a plain run of Pulumi is named inline."""
    inline = re.compile(r"\b[Rr]un '(?!pulumi (up|preview|destroy|refresh|install)')[^']* ")
    found = {
        f"{path.relative_to(PROJECT)}: {node.value}"
        for path in source_files()
        if path.suffix == ".py" and path.relative_to(PROJECT).parts[0] in {"etcd_cluster", "components", "config"}
        if "un '" in path.read_text()
        for node in ast.walk(parse_file(path))
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and inline.search(node.value)
    }
    assert found == set()
