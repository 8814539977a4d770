"""A Pulumi project outside of the checkout, as users have it after `pip install`. Commands run as they type them."""

import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.engine.helpers.stack import PROJECT, SECONDS, Run

# The path in the checkout's .venv can lead through the home of root, which other users cannot enter.
PYTHON = Path(sys.executable).resolve()
PIP = (sys.executable, "-m", "pip", "--quiet", "--disable-pip-version-check")
OFFLINE = ("--no-deps", "--no-index")


def copy_checkout(source: Path) -> Path:
    """Copies the files that a clone has into this folder. A build writes beside its sources."""
    git = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(git, cwd=PROJECT, capture_output=True, text=True, check=True).stdout
    for name in names.rstrip("\0").split("\0"):
        if os.path.lexists(PROJECT / name):  # git also lists deleted files
            (source / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(PROJECT / name, source / name, follow_symlinks=False)
    return source


def build_wheel(folder: Path) -> Path:
    """Builds the wheel from a copy of the checkout in this folder."""
    source = copy_checkout(folder / "source")
    subprocess.run([*PIP, "wheel", *OFFLINE, "--no-build-isolation", "--wheel-dir", folder, source], check=True)
    [wheel] = folder.glob("*.whl")
    return wheel


@dataclass(frozen=True)
class Project:
    """The folder of the project."""

    folder: Path

    def install(self) -> None:
        """Creates the virtual environment, and installs a wheel of the checkout into it, without a download."""
        subprocess.run([PYTHON, "-m", "venv", "--without-pip", ".venv"], cwd=self.folder, check=True)
        with tempfile.TemporaryDirectory() as temporary:
            wheel = build_wheel(Path(temporary))
            python = self.folder / ".venv/bin/python"
            subprocess.run([*PIP, "--python", python, "install", *OFFLINE, wheel], check=True)
        # Python reads no .pth files in this other folder. So it finds the dependencies there, but not the checkout.
        [packages] = (self.folder / ".venv/lib").glob("python*/site-packages")
        (packages / "dependencies.pth").write_text(sysconfig.get_path("purelib") + "\n")

    def fill_in(self, stack: str, machines: list[dict[str, Any]]) -> None:
        """Writes the addresses and host keys of these machines into the file of a stack, in their order."""
        path, left = self.folder / f"Pulumi.{stack}.yaml", iter(machines)

        def own(_: re.Match[str]) -> str:
            machine = next(left)
            return f"address: {machine['address']}, host_key: {machine['host_key']}}}"

        path.write_text(re.sub(r"address: \S+, host_key: [^}]+}", own, path.read_text()))
        assert not list(left)

    def run(self, command: str, stdin: str = "") -> Run:
        """Runs a command in a shell, in the lab. The command may fail."""
        # lab/run names one stack and its file. Here, each command names its stack itself.
        shell = ["env", "-u", "PULUMI_STACK", "-u", "PULUMI_OPTION_CONFIG_FILE", "bash", "-c"]
        done = subprocess.run(
            [str(PROJECT / "lab/run"), *shell, f". .venv/bin/activate && {command}"],
            cwd=self.folder,
            env=os.environ | {"PULUMI_OPTION_CONFIG_FILE": "none"},
            input=stdin,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=SECONDS,
        )
        return Run(done.returncode, done.stdout)

    def succeed(self, command: str, stdin: str = "") -> str:
        """The output of a command that must succeed."""
        done = self.run(command, stdin)
        assert done.code == 0, f"{command}\n{done.text}"
        return done.text


def blocks(readme: Path) -> list[list[tuple[str, list[str]]]]:
    """The console blocks of a page: the commands, each with the lines that it prints."""
    found = []
    for block in re.findall(r"```console\n(.*?)```", readme.read_text(), re.DOTALL):
        commands: list[tuple[str, list[str]]] = []
        for line in block.splitlines():
            if line.startswith("$ "):
                commands.append((line[2:], []))
            else:
                commands[-1][1].append(line)
        found.append(commands)
    return found
