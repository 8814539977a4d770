"""Recorded commands find an installation on the machine that runs them."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from etcd_cluster.components.bridge import local_commands
from tests.helpers.program import PROJECT, Program

# A Python that has the package prints its own path, its arguments and its input.
PYTHON = '#!/bin/sh\nread -r input\n[ "$1" = -c ] || printf "%s\\n" "$0" "$@" "$input"\n'
WITHOUT_PACKAGE = "#!/bin/sh\nexit 1\n"
JOIN = "exec etcd-cluster join m1 --machine 'a $key'"
STARTED = ["-m", "etcd_cluster.operations", "join", "m1", "--machine", "a $key", "desired"]


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    folder = tmp_path / "my team's $project"
    folder.mkdir()
    monkeypatch.chdir(folder)
    return folder


def install(path: Path, script: str = PYTHON) -> str:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(script)
    path.chmod(0o755)
    return str(path)


def start(line: str = JOIN, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs the line as the command plugin does. PATH has only the folder `tools` of the project."""
    environment = {"PATH": str(Path("tools").absolute()), **variables}
    argv = [*local_commands.interpreter(), line]
    return subprocess.run(argv, input="desired\n", env=environment, capture_output=True, text=True)


def started_python(line: str = JOIN, **variables: str) -> str:
    done = start(line, **variables)
    python, *arguments = done.stdout.splitlines()
    assert (arguments, done.stderr) == (STARTED, "")
    return python


def note(monkeypatch: pytest.MonkeyPatch, python: str) -> None:
    monkeypatch.setattr(sys, "executable", python)
    local_commands.note_installation()


def test_the_python_that_ran_the_program_comes_first(project: Path, monkeypatch) -> None:
    install(project / ".venv/bin/python")
    note(monkeypatch, install(project.parent / "previous/bin/python"))
    note(monkeypatch, install(project.parent / "a plugin/bin/python"))
    assert started_python() == sys.executable


def test_the_noted_python_replaces_the_shell_and_is_started_once(project: Path, monkeypatch) -> None:
    note(monkeypatch, install(project / "python", "#!/bin/sh\necho $$ >>processes\n"))
    with subprocess.Popen([*local_commands.interpreter(), JOIN]) as shell:
        shell.wait()
    assert (project / "processes").read_text() == f"{shell.pid}\n"


@pytest.mark.parametrize("deleted", ["python", "start.sh"])
def test_a_note_of_a_deleted_installation_does_not_count(project: Path, monkeypatch, deleted: str) -> None:
    install(project / ".venv/bin/python")
    with monkeypatch.context() as patch:
        patch.setattr(local_commands, "START", Path(shutil.copy(local_commands.START, project)))
        note(patch, install(project / "python"))
    (project / deleted).unlink()
    assert started_python() == ".venv/bin/python"


@pytest.mark.parametrize("line", [JOIN, JOIN.replace("etcd-cluster", local_commands.IN_CHECKOUT)])
@pytest.mark.parametrize("variable", ["VIRTUAL_ENV", "UV_PROJECT_ENVIRONMENT"])
def test_a_fresh_clone_takes_the_first_environment_that_has_the_package(project: Path, line: str, variable) -> None:
    active = install(project.parent / "active one/bin/python")
    variables = {variable: str(project.parent / "active one")}
    install(project / ".venv/bin/python", WITHOUT_PACKAGE)
    assert started_python(line, **variables) == active
    install(project / "venv/bin/python")
    assert started_python(line, **variables) == "venv/bin/python"


@pytest.mark.parametrize("tool", ["uv", "poetry"])
def test_uv_and_poetry_are_asked_for_their_environment(project: Path, tool: str) -> None:
    python = install(project.parent / "cache of tools/python")
    install(project / "tools" / tool, f"#!/bin/sh\nread -r input; echo noise >&2; echo '{python}'\n")
    assert started_python() == python


def test_the_program_on_the_path_needs_no_python(project: Path) -> None:
    program = install(project / "tools/etcd-cluster")
    assert start().stdout.splitlines() == [program, *STARTED[2:]]


@pytest.mark.usefixtures("project")
def test_without_an_installation_one_sentence_says_what_to_do() -> None:
    done = start()
    assert done.returncode
    assert done.stderr == "etcd-cluster was not found: run 'pulumi install' and 'pulumi preview', then try again\n"


@pytest.mark.usefixtures("project")
def test_other_command_lines_need_no_installation() -> None:
    done = start("echo 'a  b'; false")
    assert (done.returncode, done.stdout, done.stderr) == (1, "a  b\n", "")


@pytest.mark.usefixtures("project")
@pytest.mark.needs("git")
def test_the_real_package_starts_and_git_ignores_the_note() -> None:
    subprocess.run(["git", "init", "--quiet"], check=True)
    local_commands.note_installation()
    assert start(local_commands.subcommand_line("help")).stdout.startswith("'etcd-cluster help TOPIC'")
    assert subprocess.run(["git", "status", "--short"], capture_output=True, check=True).stdout == b""


def test_a_project_that_cannot_get_a_note_finds_its_own_environment(project: Path) -> None:
    (project / ".cache").write_text("")
    install(project / ".venv/bin/python")
    local_commands.note_installation()
    assert started_python() == ".venv/bin/python"


def test_no_input_names_a_path_of_this_machine(on_hosts: Program, on_vms: Program) -> None:
    inputs = json.dumps([one.inputs for one in (*on_hosts.values(), *on_vms.values())])
    assert str(PROJECT) not in inputs
    assert sys.prefix not in inputs
    assert on_hosts["c-m1-vacate"].inputs["interpreter"] == list(local_commands.interpreter())
