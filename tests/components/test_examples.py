"""The examples of docs/component.md. The engine tests run examples/own-machines on machines."""

import subprocess
import sys

import pytest

from tests.components.stacks import RELEASE, existing, host_key, own_program
from tests.helpers.program import PROJECT, run

pytestmark = pytest.mark.slow

EXAMPLES = PROJECT / "examples"


def test_main_and_events_gives_api_servers_their_flags_and_one_certificate(tmp_path) -> None:
    text = (
        (EXAMPLES / "main-and-events/__main__.py")
        .read_text()
        .replace("release=release,", "release=release, probe=False,")
    )
    program = own_program(tmp_path, "pulumi.export = lambda name, value: pulumi.Stash(name, input=value)", text)
    events = {
        f"e{number}": {"kind": "ssh", "address": f"192.0.2.3{number}", "host_key": host_key(30 + number)}
        for number in (1, 2, 3)
    }
    founded = {f"{name}-founded": {"output": "c1"} for name in ("main", "events")}
    resources = run({"release": RELEASE, "main": existing("m1"), "events": events}, founded, program)
    assert resources["apiserver_flags"].inputs["input"] == [
        "--etcd-servers=https://192.0.2.21:2379",
        "--etcd-servers-overrides=/events#https://192.0.2.31:2379;https://192.0.2.32:2379;https://192.0.2.33:2379",
    ]
    cross = "main-client-authority-g1-apiserver-for-events"
    assert cross in resources["apiserver_certfile"].depends_on
    assert "events-client-authority-g1-key" in resources[cross].depends_on


@pytest.mark.parametrize("name", ["own-machines", "main-and-events"])
def test_mypy_accepts_the_example(name: str, tmp_path) -> None:
    (tmp_path / "program.py").write_text((EXAMPLES / name / "__main__.py").read_text())
    argv = [sys.executable, "-m", "mypy", str(tmp_path / "program.py")]
    checked = subprocess.run(argv, cwd=PROJECT, capture_output=True, text=True)
    assert checked.returncode == 0, checked.stdout
