"""`pulumi` as a user types it, without the variables of the lab that name the stack and its file."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.components.stacks import own_program
from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.access import BACKUP, NAMES
from tests.engine.helpers.members import processes
from tests.engine.helpers.project import Project
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.released import V0_9_0, checkout
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak
DESTROY = "pulumi destroy --stack dn --yes --skip-preview"
KEPT_DATA = "ls -d /opt/etcd/data/left-*/snap/db 2>/dev/null | wc -l"
REJECT_KEY = "mv ~admin/.ssh/authorized_keys /root/keys"
ALLOW_KEY = "mv /root/keys ~admin/.ssh/authorized_keys"


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("typed") as those:
        yield those


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return checkout(tmp_path_factory.mktemp("released"), V0_9_0)


@pytest.fixture
def project(tmp_path: Path) -> Project:
    return Project(tmp_path)


@pytest.fixture
def stack(machines: Machines, tmp_path: Path) -> Iterator[Stack]:
    """An empty stack in the project, whose name is an alias of `pulumi destroy`."""
    config = machines.config("test", on_leave="delete_data")
    for member in config["members"].values():
        member["user"] = "admin"  # the test itself logs in as root
    stack = Stack("dn", tmp_path, config)
    stack.secret("ssh.private_key", machines.key)
    own_program(tmp_path, "EtcdCluster().export()")
    for shared in (".venv", ".cache"):
        (tmp_path / shared).symlink_to(PROJECT / shared)
    stack.program = tmp_path
    yield stack
    stack.forget()


def refusal(project: Project, command: str) -> str:
    done = project.run(command)
    assert done.code != 0, done.text
    assert "Traceback" not in done.text, done.text
    return one_line(done.text)


def resource_names(project: Project) -> set[str]:
    """The resources of the stack, except the one that Pulumi deletes before it runs any command."""
    resources = json.loads(project.succeed("pulumi stack export --stack dn"))["deployment"]["resources"]
    return {one["urn"].rpartition("::")[2] for one in resources} - {"test-machine.protect_data"}


def test_a_destroy_of_a_stack_of_0_9_changes_nothing_while_the_hosts_reject_the_key(
    stack: Stack, project: Project, machines: Machines, released: Path
) -> None:
    lab("restic")
    stack.configure({"backup": BACKUP})
    stack.program = released
    stack.up()
    before = resource_names(project), processes(machines, *NAMES)
    for name in NAMES:
        machines.run(name, REJECT_KEY)

    text = refusal(project, DESTROY)
    assert (resource_names(project), processes(machines, *NAMES)) == before
    assert not list(project.folder.glob(".recovery/dn/*"))
    assert re.search("Fix the SSH access to these hosts.*'pulumi destroy --stack dn' again", text)

    for name in NAMES:
        machines.run(name, ALLOW_KEY)
    project.succeed("etcd-cluster status --stack dn")
    assert "the backup store has the last backup" in one_line(project.succeed(DESTROY))
    assert list(project.folder.glob(".recovery/dn/*.db"))
    assert [machines.attempt(name, "test -e /opt/etcd").returncode for name in NAMES] == [1, 1, 1]


@pytest.mark.parametrize("is_released", [True, False], ids=["0.9.0", "current"])
def test_a_host_that_never_accepts_the_key_again_is_given_up_as_advised(
    stack: Stack, project: Project, machines: Machines, released: Path, is_released: bool
) -> None:
    if is_released:
        stack.program = released
    stack.up()
    before = resource_names(project)
    machines.run("m3", f"systemctl stop etcd; {REJECT_KEY}")

    text = refusal(project, DESTROY)
    assert resource_names(project) == before
    [variable] = set(re.findall(r"set the environment variable (\S+), then", text))
    assert "which still has the keys of m3" in one_line(project.succeed(f"{variable} {DESTROY}"))
    assert [machines.attempt(name, "test -e /opt/etcd").returncode for name in NAMES] == [1, 1, 0]


def test_a_destroy_of_a_stack_of_0_9_keeps_the_data_that_its_configuration_file_keeps(
    stack: Stack, project: Project, machines: Machines, released: Path
) -> None:
    stack.program = released
    stack.up()
    (project.folder / "other.yaml").write_text(stack.file.read_text().replace("delete_data", "keep_data"))
    output = project.succeed(f"{DESTROY} --config-file other.yaml")
    assert [machines.run(name, KEPT_DATA) for name in NAMES] == ["1\n"] * 3
    assert "m1: the data is kept" in one_line(output)


@pytest.mark.usefixtures("stack")
def test_an_up_is_not_taken_for_a_destroy(project: Project, machines: Machines) -> None:
    up = "pulumi up --stack dn -m destroy --yes --skip-preview"
    machines.run("m3", REJECT_KEY)
    text = refusal(project, up)
    assert "pulumi destroy" not in text
    assert "'pulumi up --stack dn' again" in text
    machines.run("m3", ALLOW_KEY)
    project.succeed(up)
    project.succeed("etcd-cluster status --stack dn")


def test_a_refused_destroy_of_a_program_can_be_repeated_with_the_program(
    stack: Stack, project: Project, machines: Machines
) -> None:
    arguments = machines.config("test", on_leave="delete_data", ssh={"private_key": machines.key})
    arguments["members"] = {"m1": arguments["members"]["m1"] | {"user": "admin"}}
    own_program(project.folder, f"Cluster('test', **{arguments!r})")
    stack.up()
    before = resource_names(project)
    machines.run("m1", REJECT_KEY)
    assert "SSH access to some hosts fails" in refusal(project, DESTROY)
    assert resource_names(project) == before
    machines.run("m1", ALLOW_KEY)
    project.succeed("pulumi destroy --stack dn --yes --run-program")
    assert machines.attempt("m1", "test -e /opt/etcd").returncode == 1
