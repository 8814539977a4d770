"""`Cluster` from a wheel, in a project outside of the checkout, on machines that another provider creates."""

import json
import re
import shlex
import shutil
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.engine.conftest import VERSION, Machines, made
from tests.engine.helpers.members import processes, voters
from tests.engine.helpers.project import Project
from tests.engine.helpers.stack import PROJECT
from tests.engine.helpers.writes import writing_to

UP = "pulumi up --yes --skip-preview --non-interactive"
PREVIEW = "pulumi preview --non-interactive"
ETCDCTL = PROJECT / f".cache/release/{VERSION}/etcdctl"
UNINSTALLED = "data inactive"
# A second cluster, as in examples/main-and-events, and a resource that is a client of the first.
MORE = """
events = Cluster(
    "events",
    release=config.require_object("release"),
    members=config.require_object("events"),
    ssh={"private_key": open("machines/id_ed25519").read()},
    allow=["even_size"],
    opts=pulumi.ResourceOptions(protect=config.require_bool("protect")),
)
pulumi.export("events", events.endpoints)
pulumi.export("both", cluster.client_for_both("apiserver", events))
command.local.Command("client", create=cluster.etcdctl.apply(lambda etcdctl: f"{etcdctl} put written by-pulumi"))
"""


@dataclass(frozen=True)
class OwnStack:
    """A stack of examples/own-machines."""

    project: Project
    name: str
    machines: Machines

    def configure(self, **keys: Any) -> None:
        path = self.project.folder / f"Pulumi.{self.name}.yaml"
        written = yaml.safe_load(path.read_text())
        config = written.get("config", {}) | {f"own-machines:{key}": value for key, value in keys.items()}
        path.write_text(yaml.safe_dump(written | {"config": config}))

    def provide(self, vm: str, machine: str) -> None:
        """The next VM with this name and image is this machine."""
        (self.project.folder / "free" / vm).write_text(self.member(machine)["address"])

    def member(self, machine: str) -> dict[str, Any]:
        return self.machines.config("any")["members"][machine]

    def output(self, name: str) -> Any:
        return json.loads(self.project.succeed("pulumi stack output --json --show-secrets"))[name]

    def writing(self, names: tuple[str, ...] = ("m1", "previous-m2", "m3")):
        """The writer expects that a member with one of these names keeps its address."""
        members = dict(zip(names, self.output("endpoints"), strict=True))
        return writing_to(members, self.project.folder / ".clients" / self.name / "main/admin")

    def deleted(self) -> list[str]:
        return (self.project.folder / "deleted").read_text().splitlines()


def own_stack(folder: Path, machines: Machines, program: str = "") -> OwnStack:
    """The example with m1, m2 and m3 on the machines with these names. Its `./vm` is vm.py."""
    shutil.copytree(PROJECT / "examples/own-machines", folder)
    if program:
        (folder / "__main__.py").write_text(program)
    (folder / "free").mkdir()
    (folder / "machines").symlink_to(PROJECT / ".lab/machines" / machines.name)
    (folder / "vm").write_text(f"#!{sys.executable}\n{(PROJECT / 'tests/engine/helpers/vm.py').read_text()}")
    (folder / "vm").chmod(0o755)
    stack = OwnStack(Project(folder), machines.name, machines)
    stack.project.install()
    stack.project.run(f"pulumi stack rm --force --yes {stack.name}")  # a killed test run may have left it
    stack.project.succeed(f"pulumi stack init {stack.name}")
    release = {"version": VERSION, "directory": str(ETCDCTL.parent)}
    stack.configure(release=release, machines=dict.fromkeys(("m1", "m2", "m3"), "old"))
    for name in ("m1", "m2", "m3"):
        stack.provide(f"{name}-old", name)
    return stack


def example() -> str:
    return (PROJECT / "examples/own-machines/__main__.py").read_text()


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("own", 6) as those:
        yield those


@pytest.mark.soak
def test_one_program_creates_machines_and_two_clusters_and_changes_them(machines: Machines, tmp_path: Path) -> None:
    stack = own_stack(tmp_path / "first", machines, example() + MORE)
    project = stack.project
    stack.configure(events={"e1": stack.member("m5"), "e2": stack.member("m6")}, protect=True)

    preview = project.succeed(PREVIEW)
    assert "main: this preview cannot check the hosts of m1, m2, m3" in preview
    assert "main-m3-membership" in preview
    project.succeed(UP)
    assert machines.run("m3", "etcdctl get written --print-value-only") == "by-pulumi\n"
    project.succeed(f"{PREVIEW} --expect-no-changes")
    assert_one_client_can_use_both_clusters(stack)

    stack.configure(machines={"m1": "old", "m2": "new", "m3": "new"})
    refused = project.run(PREVIEW)
    assert refused.code != 0
    assert refused.text.partition("Diagnostics:")[2].count("main: this run may replace the machines of m2, m3") == 1
    assert "Traceback" not in refused.text

    stack.configure(machines={"m1": "old", "m2": "new", "m3": "old"})
    stack.provide("m2-new", "m4")
    before = processes(machines, "m1", "m3", "m5", "m6")
    assert "m2 is replaced when its machine is created" in project.succeed(PREVIEW)
    with stack.writing():
        project.succeed(UP)
    assert stack.deleted() == [f"m2-old: {UNINSTALLED}"]
    assert voters(machines, "m4") == ["m1", "m2", "m3"]
    assert processes(machines, "m1", "m3", "m5", "m6") == before

    protected = project.run("pulumi destroy --yes --non-interactive")
    assert protected.code != 0
    assert re.search(r'events-opts.protect" cannot be deleted', protected.text)
    stack.configure(events={"e1": stack.member("m5")}, protect=False)
    before = processes(machines, "m1", "m3", "m4", "m5")
    up = project.succeed(UP)
    assert not re.search(r"main-\S+ (updat|delet|creat|replac)", up)
    assert voters(machines, "m5") == ["e1"]
    assert processes(machines, "m1", "m3", "m4", "m5") == before
    status = f"etcd-cluster status --stack {stack.name}"
    assert "events: 1 of 1 members healthy" in project.succeed(f"{status} --cluster events")
    assert ", e1, " in project.succeed(f"etcd-cluster etcdctl --cluster events member list --stack {stack.name}")
    guess = project.run(status)
    assert guess.code != 0
    assert "--cluster" in guess.text

    environment = clone(project, tmp_path / "second")
    environment.succeed(f"cd ../second && pulumi destroy --yes --skip-preview --non-interactive --stack {stack.name}")
    deleted = (tmp_path / "second/deleted").read_text().splitlines()
    assert sorted(deleted) == [f"{vm}: {UNINSTALLED}" for vm in ("m1-old", "m2-new", "m3-old")]
    assert machines.run("m5", "ls /opt/etcd") == "data\n"
    environment.succeed(f"cd ../second && pulumi stack rm --yes {stack.name}")


def assert_one_client_can_use_both_clusters(stack: OwnStack) -> None:
    for name, text in stack.output("both").items():
        (stack.project.folder / name).write_text(text)
    options = ["--cacert=ca_certificate", "--cert=certificate", "--key=key"]
    for endpoints in (stack.output("endpoints"), stack.output("events")):
        argv = [str(ETCDCTL), *options, f"--endpoints={','.join(endpoints)}", "put", "by", "apiserver"]
        assert stack.project.succeed(shlex.join(argv)) == "OK\n"


def clone(project: Project, folder: Path) -> Project:
    """Moves what git has of the project. Returns a folder with another virtual environment."""
    ignored = shutil.ignore_patterns(".venv", ".cache", ".clients", "deleted")
    shutil.copytree(project.folder, folder, symlinks=True, ignore=ignored)
    shutil.rmtree(project.folder)
    elsewhere = Project(folder.with_name("elsewhere"))
    elsewhere.folder.mkdir()
    elsewhere.install()
    settings = folder / "Pulumi.yaml"
    settings.write_text(settings.read_text().replace("    virtualenv: .venv\n", ""))
    return elsewhere


@pytest.mark.soak
def test_machines_with_fixed_addresses_are_replaced_in_turn(machines: Machines, tmp_path: Path) -> None:
    """Each new VM is the previous machine, from which etcd was uninstalled."""
    program = example().replace('printed["address"]', 'open(f"free/{name}-{image}").read()')
    stack = own_stack(tmp_path / "project", machines, program)
    stack.project.succeed(UP)
    stack.configure(machines=dict.fromkeys(("m1", "m2", "m3"), "new"))
    for name in ("m1", "m2", "m3"):
        stack.provide(f"{name}-new", name)
    assert "m3 is replaced when its machine is created" in stack.project.succeed(PREVIEW)
    with stack.writing(("m1", "m2", "m3")):
        stack.project.succeed(UP)
    assert sorted(stack.deleted()) == [f"m{number}-old: {UNINSTALLED}" for number in (1, 2, 3)]
    assert voters(machines) == ["m1", "m2", "m3"]
    stack.project.succeed(f"{PREVIEW} --expect-no-changes")
    stack.project.succeed(f"pulumi stack rm --force --yes {stack.name}")


@pytest.mark.soak
@pytest.mark.parametrize("has_id", [True, False], ids=["with machine_id", "without"])
def test_a_machine_that_is_created_before_the_previous_one_is_deleted(
    machines: Machines, tmp_path: Path, has_id: bool
) -> None:
    program = example().replace("delete_before_replace=True", "")
    if not has_id:
        program = program.replace('"machine_id": printed["id"],', "")
    stack = own_stack(tmp_path / "project", machines, program)
    stack.project.succeed(UP)
    stack.configure(machines={"m1": "old", "m2": "new", "m3": "old"})
    stack.provide("m2-new", "m4")
    before = processes(machines, "m1", "m3")
    with stack.writing():
        stack.project.succeed(UP)
    assert stack.deleted() == [f"m2-old: {UNINSTALLED}"]
    assert voters(machines, "m4") == ["m1", "m2", "m3"]
    assert processes(machines, "m1", "m3") == before
    stack.project.succeed(f"{PREVIEW} --expect-no-changes")
    stack.project.succeed(f"pulumi stack rm --force --yes {stack.name}")
