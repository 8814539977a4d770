"""Commands that delete a resource follow what the run has decided, and need no second look at the stack."""

import shlex
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from tests.components.stacks import own_program
from tests.engine.conftest import Machines, made
from tests.engine.helpers.members import named, only, processes, set_members, voters
from tests.engine.helpers.project import Project
from tests.engine.helpers.stack import PROJECT, SECONDS, Stack, wait_for_end
from tests.helpers.wrapping import one_line
from tests.soak.hosts import BREAK_LOGIN, MAKE_READ_ONLY

pytestmark = pytest.mark.soak
NAMES = ("m1", "m2", "m3")
PASSPHRASE = "typed at the prompt"


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("decision", 5) as those:
        yield replace(those, by_console=True)


@pytest.fixture
def project(stack: Stack, tmp_path: Path) -> Project:
    """The folder of `stack`, as a project of its own."""
    own_program(tmp_path, "EtcdCluster().export()")
    for shared in (".venv", ".cache"):
        (tmp_path / shared).symlink_to(PROJECT / shared)
    stack.program = tmp_path
    return Project(tmp_path)


def with_typed_passphrase(stack: Stack, command: str) -> str:
    """Return the output of a Pulumi command that asks for the passphrase in a terminal. It must succeed."""
    lab_run = shlex.quote(str(PROJECT / "lab/run"))
    typed = f"stty cols 4000; exec {lab_run} env -u PULUMI_CONFIG_PASSPHRASE_FILE pulumi {command} --diff --color never"
    argv = ["timeout", str(SECONDS), "script", "--quiet", "--return", "--command", typed, "/dev/null"]
    environment = stack.environment() | {"TERM": "xterm", "PULUMI_DISABLE_CI_DETECTION": "true"}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    process = subprocess.Popen(argv, cwd=stack.program, env=environment, text=True, **pipes)
    assert any("Enter your passphrase" in line for line in process.stdout)
    process.stdin.write(f"{PASSPHRASE}\r")
    process.stdin.flush()
    output = process.stdout.read()
    assert wait_for_end(process).returncode == 0, output
    return one_line(output)


def move(stack: Stack, machines: Machines, **places: str) -> None:
    hosts = machines.config("test")["members"]
    stack.configure({"members": {name: hosts[places.get(name, name)] for name in NAMES}})


def test_hosts_with_failed_disks_are_replaced_with_a_typed_passphrase(
    stack: Stack, project: Project, machines: Machines
) -> None:
    set_members(stack, machines, named(*NAMES))
    stack.configure({"limits": {"connect": "3s"}})
    (project.folder / "passphrase").write_text(PASSPHRASE)
    in_file = "PULUMI_CONFIG_PASSPHRASE_FILE=passphrase"
    project.succeed(f"{in_file} pulumi stack change-secrets-provider passphrase --stack {stack.name}", PASSPHRASE)
    up = "up --yes --skip-preview"
    with_typed_passphrase(stack, up)

    places = {}
    for name, successor, fault in (("m2", "m4", BREAK_LOGIN["rejects the key"]), ("m3", "m5", MAKE_READ_ONLY)):
        machines.run(name, f"systemctl stop etcd; {fault}")
        machines.run("m1", "timeout 60 sh -c 'until etcdctl get anything; do sleep 1; done'")
        places[name] = successor
        move(stack, machines, **places)

        assert f"keys of {name}" in with_typed_passphrase(stack, up)

        assert voters(machines, successor) == list(NAMES)

    assert "not checked" not in with_typed_passphrase(stack, "destroy --yes --skip-preview")
    assert machines.attempt("m5", "test -e /opt/etcd/current").returncode == 1


def test_the_cluster_of_the_stack_file_is_taken_out_of_a_program_with_two(
    stack: Stack, project: Project, machines: Machines
) -> None:
    stack.configure(only(machines, "m1"))
    arguments = machines.config("events", ssh={"private_key": machines.key}) | only(machines, "m2")
    other = f"Cluster('events', **{arguments!r})"
    own_program(project.folder, "EtcdCluster().export()", other)
    stack.up()
    before = processes(machines, "m2")

    own_program(project.folder, other)
    output = stack.up()

    assert "pulumi destroy" not in output
    assert not [urn for urn in stack.urns() if "::test" in urn]
    assert machines.attempt("m1", "test -e /opt/etcd/current").returncode == 1
    assert (processes(machines, "m2"), voters(machines, "m2")) == (before, ["m2"])


def test_a_host_that_never_accepted_the_key_is_swapped_before_the_bootstrap(stack: Stack, machines: Machines) -> None:
    hosts = machines.config("test")["members"]
    stack.configure({"members": {"m1": hosts["m1"]}, "limits": {"connect": "3s"}})
    machines.run("m1", BREAK_LOGIN["rejects the key"])
    assert stack.run("up", "--yes", "--skip-preview").code

    stack.configure({"members": {"m1": hosts["m2"]}})
    stack.up()

    assert voters(machines, "m2") == ["m1"]
