"""If a program fails that a script depends on, the printed failure has that program's own error.

Each script runs on a directory, with one program broken at a time. Only the tools for text and files are real.
"""

import os
import re
import shutil
import signal
import subprocess
import tempfile
from contextlib import suppress
from pathlib import Path

import pytest

from etcd_cluster.preflight.programs import PROGRAMS
from etcd_cluster.shell import library
from etcd_cluster.ssh import script
from etcd_cluster.ssh.script import Script
from etcd_cluster.ssh.session import script_error
from tests.helpers.bounds import bound

REAL_NAMES = """
awk base64 basename cat chmod cmp cp cut date dd df dirname du find grep head ln ls mkdir mktemp mv od paste readlink
realpath rm rmdir sed sha256sum sort stat tail tee touch tr truncate uniq wc xargs
"""
REAL = REAL_NAMES.split()
FAKE = {*PROGRAMS, "chown", "install", "journalctl", "sleep", "sync", "systemctl", "systemd-run", "timeout"} - {*REAL}
BODIES = {"timeout": 'while [[ $1 == [-0-9]* ]]; do shift; done; "$@"', "systemctl": "[[ $* != *MainPID* ]] || echo 0"}
FILES = """
releases/1/.sums settings/1/etcd.yml settings/1/etcd.service credentials/1/server.crt credentials/1/tools.crt
revisions/1/restart revisions/1/cfg/etcd.yml initial.yml endpoints data/member/snap/db restore/etcd.db
credentials/1/server.key credentials/1/peer-ca.crt credentials/1/client-ca.crt former/stage former/credentials/ca.crt
"""
LINKS = {
    "current": "revisions/1",
    "proved": "revisions/1",
    "ssl": "current/ssl",
    "cfg": "current/cfg",
    "revisions/1/bin": "../../releases/1",
    "revisions/1/settings": "../../settings/1",
    "revisions/1/ssl": "../../credentials/1",
}
SCRIPTS = sorted(file.stem for file in script.FOLDER.rglob("*.sh"))
WAITING = {"await_serving", "backup_program", "keys", "rescue_snapshot", "watch_work"}  # for a process that is fake
VARIABLE = re.compile(
    r"(?:[$({]|[-<>*] )(?!BASH|PIPE|PWD|OLDPWD|RANDOM|SECONDS\b|EUID|PPID|IFS|SYNC_)([A-Z][A-Z_0-9]+)"
)
NOBODY = 65534
ERROR = "is broken for this test"


def write_program(file: Path, body: str) -> None:
    file.write_text(
        f'#!/bin/bash\necho {file.name} >>"$HOME/calls"\n'
        f'[[ $BROKEN != {file.name} ]] || {{ echo "{file.name} {ERROR}" >&2; exit 2; }}\n{body}\n'
    )
    file.chmod(0o755)


@pytest.fixture(scope="module")
def programs():
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        folder.chmod(0o755)
        for program in REAL:
            write_program(folder / program, f'exec {shutil.which(program)} "$@"')
        for program in (*FAKE, "etcd", "etcdctl", "etcdutl"):
            write_program(folder / program, BODIES.get(program, ""))
        (folder / "bash").symlink_to("/bin/bash")
        yield folder


def prepare_host(home: Path, programs: Path) -> None:
    root = home / "opt"
    for name in FILES.split():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text("1\n")
    for name, target in (
        LINKS | {f"releases/1/{one}": programs / one for one in ("etcd", "etcdctl", "etcdutl")}
    ).items():
        (root / name).symlink_to(target)
    if os.geteuid() == 0:
        for path in (home, *home.rglob("*")):
            os.lchown(path, NOBODY, NOBODY)


def run_script(name: str, programs: Path, broken: str = "") -> tuple[str, set[str]]:
    """Return the printed failure, if any, and the programs that the script has called. Its variables are all 1."""
    with tempfile.TemporaryDirectory() as folder:
        home = Path(folder)
        prepare_host(home, programs)
        places = {key: f"{home}/{key}" for key in script.PLACES} | {"ROOT": f"{home}/opt", "RUN": ""}
        variables = dict.fromkeys(VARIABLE.findall(Script(name).text), "1")
        own = variables | {"FILE": f"{home}/opt/restore/etcd.db", "REQUESTS": "AAAA", "FORMER_ETCDCTL": "etcdctl"}
        text = "kill() { return 1; }\n" + Script(name, own | places | {"HOME": folder, "PATH": str(programs)}).text
        (home / "script").write_text(text)
        with subprocess.Popen(
            ["/bin/bash", "script"],
            cwd=home,
            env={"HOME": folder, "BROKEN": broken, "PATH": str(programs)},
            user=NOBODY if os.geteuid() == 0 else None,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,
        ) as shell:
            try:
                errors = shell.communicate(timeout=120)[1]
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGKILL)
        calls = set((home / "calls").read_text().split()) if (home / "calls").exists() else set()
        failure = str(script_error("m1", name, shell.returncode, errors)) if shell.returncode else ""
        return re.sub(r"\d{3,}|\.\w{6}\b", "", failure.replace(folder, "")), calls


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name in SCRIPTS if name not in WAITING][:: bound(quick=4, full=1)])
def test_a_script_that_fails_because_of_a_program_shows_its_error(name: str, programs: Path) -> None:
    usual, calls = run_script(name, programs)
    failures = {program: run_script(name, programs, program)[0] for program in sorted(calls)}
    hidden = {program: text for program, text in failures.items() if text not in {"", usual} and ERROR not in text}
    assert hidden == {}


def test_a_failure_names_its_command_without_the_values(programs: Path) -> None:
    failure, _ = run_script("record_restarts", programs, "mv")
    command = 'mv -fT "$fresh" "$1"'
    assert failure == f"m1: the script 'record_restarts' failed (exit code 2): mv {ERROR} (command: {command})"


def test_no_script_discards_the_error_of_a_command_whose_failure_it_reports() -> None:
    """This also covers the lines that a directory does not reach, and the programs that stay on a host."""
    package = library.FOLDER.parent
    files = [*package.glob("s*/**/*.sh"), *package.glob("etcd/*/*"), *package.glob("components/remote/scripts/*")]
    discarding = re.compile(
        r"^(?!.*kill -0).*(2>|&>|>(?=.* 2>&1))/dev/null[^|)\n]*(\|\||; then)\s+fa(ult|il) ", re.MULTILINE
    )
    assert len(files) > 200
    found = {
        file.name: hit[0]
        for file in files
        if file.suffix != ".pyc" and file.is_file() and (hit := discarding.search(file.read_text()))
    }
    assert found == {}
