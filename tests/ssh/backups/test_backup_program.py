"""A program for backups ends with the run that started it, however that run ends."""

import subprocess
import time
from pathlib import Path

import pytest

from etcd_cluster.ssh.script import BEGUN, Script
from tests.helpers.directory import Place

PROGRAM = """#!/bin/bash
trap 'sleep 0.5; echo "lock removed" >"$0.log"; exit 1' INT
echo ready >"$0.log"
while :; do sleep 0.1; done
"""


def started(tmp_path: Path, silence: int) -> tuple[Place, subprocess.Popen[str]]:
    place = Place(tmp_path)
    place.upload("backup/bin/backup", PROGRAM)
    (place.root / "backup/bin/backup").chmod(0o755)
    values = {"PROGRAM": "backup", "ARGUMENTS": "now", "SILENCE": str(silence)}
    pipe = subprocess.PIPE
    shell = subprocess.Popen(["bash", "-s"], stdin=pipe, stdout=pipe, text=True, env=place.environment)
    assert shell.stdin
    assert shell.stdout
    shell.stdin.write(Script("backup_program", place.values | values).shell_input)
    shell.stdin.flush()
    assert shell.stdout.readline() == BEGUN
    assert shell.stdout.readline() == "started\n"
    while not (place.root / "backup/bin/backup.log").exists():
        time.sleep(0.01)
    return place, shell


@pytest.mark.slow
def test_a_run_without_heartbeats_is_over_although_its_connection_is_open(tmp_path: Path) -> None:
    place, shell = started(tmp_path, silence=1)
    with shell:
        assert shell.wait(10) == 0
        assert (place.root / "backup/bin/backup.log").read_text() == "lock removed\n"
        assert not list(tmp_path.glob("etcd-backup.*"))


def test_a_run_that_does_not_read_the_answer_any_more_is_over(tmp_path: Path) -> None:
    place, shell = started(tmp_path, silence=30)
    with shell:
        assert shell.stdin
        assert shell.stdout
        shell.stdout.close()
        shell.stdin.write("\n")
        shell.stdin.flush()
        assert shell.wait(10) != 0
        assert (place.root / "backup/bin/backup.log").read_text() == "lock removed\n"


def test_a_host_without_the_program_says_so(tmp_path: Path) -> None:
    done = Place(tmp_path).run("backup_program", PROGRAM="drill", ARGUMENTS="", SILENCE="1")
    text = f"{tmp_path}/opt/backup/bin/drill does not exist.\nIn the project directory, run:\n  pulumi up\n"
    assert (done.returncode, done.stderr) == (65, text)
