"""Every failure of `install` names the member, the stage and a next step."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.components.remote import stages
from etcd_cluster.components.remote.commands import script_text
from etcd_cluster.components.remote.shell_input import readable_input, shell_input
from etcd_cluster.shell import library

FAILED = "The installation on the host of m2 failed while setting up backups.\n"
HINT = "If the cause is not clear, check that /opt/etcd and /etc are writable and not full.\n"
NEXT_STEP = "Fix the cause, then run the command again.\n"


def install(folder: Path, monkeypatch: pytest.MonkeyPatch, second_stage: str) -> subprocess.CompletedProcess[str]:
    for name, text in {"time.sh": "false || true", "backup.sh": second_stage, "store.sh": "cat"}.items():
        (folder / name).write_text(f"{library.source_line('staging')}{text}\n")
    monkeypatch.setattr(stages, "SCRIPTS", folder)
    script = script_text("time.sh", "backup.sh", "store.sh", INSTALL_MEMBER="m2")
    return subprocess.run(["bash", "-s"], input=shell_input(script, "data"), capture_output=True, text=True, cwd=folder)


def test_every_script_is_a_stage() -> None:
    assert {path.name for path in stages.SCRIPTS.iterdir()} == stages.ACTIVITIES.keys()


@pytest.mark.parametrize(
    ("stage", "cause", "command"),
    [
        ("begin_staging missing/store", "mktemp: ", 'STAGING=$(mktemp -d "$PLACE/.incoming.XXXXXX")'),
        ('word=secret; quiet() { grep -q "$word" /dev/null; }; quiet', "", 'grep -q "$word" /dev/null'),
        ("begin_staging ./store; fail 'wrong checksum'", "wrong checksum", ""),
        ('echo "$not_set"', "unbound variable", ""),
        ("kill -KILL $$", "", ""),
    ],
)
def test_the_stage_and_the_next_step_follow_the_cause(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stage: str, cause: str, command: str
) -> None:
    done = install(tmp_path, monkeypatch, stage)
    before, found, after = done.stderr.partition(FAILED)
    assert (done.returncode != 0, done.stdout, found) == (True, "", FAILED)
    assert cause in before
    assert after == (f"This command failed:\n  {command}\n{HINT}" if command else "") + NEXT_STEP


def test_a_successful_installation_reports_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    done = install(tmp_path, monkeypatch, "ignored=$(false; echo)")
    assert (done.returncode, done.stdout, done.stderr) == (0, "data", "")


def test_an_installation_without_stages_gets_them_only_with_another_change() -> None:
    names = tuple(stages.ACTIVITIES)
    plain = library.script_text("for_install", *(stages.SCRIPTS / name for name in names))
    recorded = shell_input(stages.without_stages(f"SUMS=1\n{plain}"), "data")
    script = script_text(*names, INSTALL_MEMBER="m1", SUMS="1")
    assert shell_input(script, "data", recorded) == recorded
    for text, data in ((script, "other data"), (script.replace("SUMS=1", "SUMS=2"), "data")):
        assert readable_input(shell_input(text, data, recorded)) == f"{text}\n{data}"
