"""What a command prints stays short enough for Pulumi, which reads it line by line and gives it to the next run."""

import subprocess
import sys
from pathlib import Path
from textwrap import dedent

import pytest

from etcd_cluster.local.progress import bounded_text
from tests.helpers.wrapping import one_line

PROJECT = Path(__file__).parents[2]
LONGEST_LINE = 64 * 1024  # bytes, of pulumi-command
LONGEST_VARIABLE = 128 * 1024  # bytes with its name, of Linux
COMMAND = "from etcd_cluster.local.progress import print_progress\n"


def printed(code: str) -> str:
    """What a process with this code prints on standard error. It also has to fit into a variable of the next one."""
    process = [sys.executable, "-c", COMMAND + code]
    text = subprocess.run(process, cwd=PROJECT, stderr=subprocess.PIPE, text=True, check=True).stderr
    subprocess.run("true", env={"PULUMI_COMMAND_STDERR": text}, check=True)
    assert max(len(line.encode()) for line in text.splitlines()) < LONGEST_LINE
    return text


@pytest.mark.parametrize("character", ["x", "└", "🙂"])
def test_one_long_line_is_cut_and_keeps_its_beginning(character: str) -> None:
    text = one_line(printed(f"print_progress('m1: the host printed ' + {character!r} * 200_000)"))
    assert f"m1: the host printed {character}" in text
    assert "more characters]" in text


def test_a_long_text_keeps_its_beginning_and_its_end() -> None:
    text = bounded_text("\n".join(["m1 failed", *["└ a line"] * 20_000, "run the command again"]))
    assert text.startswith("m1 failed\n")
    assert text.endswith("\nrun the command again")


def test_after_many_progress_lines_the_reason_of_a_failure_is_still_printed() -> None:
    text = printed(
        "[print_progress(f'waiting for m{n}') for n in range(20_000)]; "
        "print_progress('m1 failed' + '\\n└└└' * 40_000, last=True)"
    )
    assert "waiting for m1\n" in text
    assert text.count("next progress lines are left out") == 1
    assert "m1 failed" in text


def test_usual_messages_are_printed_as_they_are() -> None:
    table = "\n".join(["│ m1   │ disk │ " + " " * 130 + "│"] * 60)
    assert bounded_text(table) == table


def test_the_traceback_of_an_unexpected_error_is_cut_too() -> None:
    code = """
        from unittest.mock import patch
        from etcd_cluster.cli import main
        with patch.object(main, "parse_arguments", side_effect=ValueError("x" * 200_000)):
            main.main()
        """
    done = subprocess.run(
        [sys.executable, "-c", dedent(code)], cwd=PROJECT, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
    )
    assert done.returncode == 1
    assert "ValueError: xxx" in one_line(done.stderr)
    assert len(done.stderr) < LONGEST_LINE
