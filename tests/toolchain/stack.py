"""A stack with a small program, and the `pulumi` commands that users run."""

import json
import os
import subprocess
import textwrap
from dataclasses import dataclass
from pathlib import Path
from typing import Any

SECONDS = 60
CHECKOUT = Path(__file__).parents[2]
PROJECT = f"name: test\nruntime: {{name: python, options: {{toolchain: pip, virtualenv: {CHECKOUT}/.venv}}}}\n"


@dataclass(frozen=True)
class Run:
    """The exit code and the output of a `pulumi` command."""

    code: int
    text: str


class Stack:
    """A stack with a file backend. All its files are in one directory."""

    def __init__(self, binaries: Path, directory: Path) -> None:
        self.directory = directory / "program"
        for part in ("program", "backend", "home"):
            (directory / part).mkdir()
        (directory / "passphrase").write_text("test")
        (self.directory / "Pulumi.yaml").write_text(PROJECT)
        self.environment = {
            "HOME": str(directory / "home"),
            "PULUMI_HOME": str(directory / "home"),
            "PULUMI_BACKEND_URL": f"file://{directory / 'backend'}",
            "PULUMI_CONFIG_PASSPHRASE_FILE": str(directory / "passphrase"),
            "PULUMI_SKIP_UPDATE_CHECK": "true",
            "PULUMI_IGNORE_AMBIENT_PLUGINS": "true",
            "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION": "true",
            "PYTHONDONTWRITEBYTECODE": "1",
            "PYTHONPATH": str(CHECKOUT),
        }
        self.use(binaries)
        self.run("stack", "init", "test")

    def use(self, binaries: Path) -> None:
        """Use the engine, the language host and the plugins of this toolchain."""
        plugins = Path(self.environment["PULUMI_HOME"], "plugins")
        plugins.unlink(missing_ok=True)
        plugins.symlink_to(binaries.parent / "plugins")
        self.environment["PATH"] = f"{binaries}:/usr/bin:/bin"

    def program(self, source: str) -> None:
        """Replace the program of the stack."""
        (self.directory / "__main__.py").write_text(textwrap.dedent(source))

    def start(self, *arguments: str) -> subprocess.Popen[str]:
        """Start a `pulumi` command."""
        return subprocess.Popen(
            ["pulumi", *arguments, "--non-interactive"],
            cwd=self.directory,
            env={**os.environ, **self.environment},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, *arguments: str, succeeds: bool = True) -> Run:
        """Run a `pulumi` command, and check that it succeeds or fails as expected."""
        with self.start(*arguments) as process:
            text, _ = process.communicate(timeout=SECONDS)
        assert (process.returncode == 0) == succeeds, text
        return Run(process.returncode, text)

    def up(self, *, succeeds: bool = True) -> str:
        return self.run("up", "--yes", "--skip-preview", "--color=never", succeeds=succeeds).text

    def destroy(self) -> str:
        return self.run("destroy", "--yes", "--skip-preview", "--color=never").text

    def preview(self) -> dict[str, str]:
        """The planned operation of each resource that changes, by name."""
        text = self.run("preview", "--json").text
        steps = json.loads(text[text.index("{\n") :]).get("steps", [])
        return {name_of(step["urn"]): step["op"] for step in steps if step["op"] != "same"}

    def resources(self) -> dict[str, dict[str, Any]]:
        """The recorded resources by name. Secrets stay encrypted."""
        deployment = json.loads(self.run("stack", "export").text)["deployment"]
        return {name_of(resource["urn"]): resource for resource in deployment.get("resources", [])}

    def output(self, name: str) -> str:
        return self.run("stack", "output", name, "--show-secrets").text.rstrip("\n")


def name_of(urn: str) -> str:
    return urn.rsplit("::", 1)[1]
