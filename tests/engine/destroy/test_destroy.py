"""`pulumi destroy` loses nothing that the user did not give up, also if release 0.8.0 has recorded the stack."""

import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.components.stacks import own_program
from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.access import BACKUP
from tests.engine.helpers.members import listed, named, processes, set_members
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.helpers.released import V0_8_0, checkout
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak
ALL = ("m1", "m2", "m3")
DESTROY = ("destroy", "--yes", "--skip-preview")
KEPT_DATA = "ls -d /opt/etcd/data/left-*/snap/db 2>/dev/null | wc -l"
GIVE_BACK = re.compile(r"on (m\d), run as root: (bash \S+/give-back)", re.IGNORECASE)


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("destroy") as those:
        yield those


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return checkout(tmp_path_factory.mktemp("released"), V0_8_0)


def new_stack(machines: Machines, folder: Path, name: str = "destroy", **keys: object) -> Stack:
    stack = Stack(name, folder, machines.config("test", **keys))
    stack.secret("ssh.private_key", machines.key)
    return stack


def refused_destroy(stack: Stack) -> str:
    done = stack.run(*DESTROY)
    assert done.code != 0, done.text
    assert "Traceback" not in done.text, done.text
    return one_line(done.text)


def destroy_until(stack: Stack, name: str) -> None:
    """Leave the state of a destroy that was interrupted after it had deleted the resource with this name."""
    [urn] = [urn for urn in stack.urns() if urn.endswith(f"::{name}")]
    # With `destroy --target`, the members would leave the cluster. A whole destroy only forgets these resources.
    stack.pulumi("state", "delete", urn, "--target-dependents", "--yes")


def test_a_stack_of_0_8_keeps_its_backup_password_and_the_data_that_the_configuration_keeps(
    machines: Machines, released: Path, tmp_path: Path
) -> None:
    lab("restic")
    stack = new_stack(machines, tmp_path, on_leave="delete_data", backup=BACKUP | {"before_destroy": "required"})
    stack.program = released
    stack.up()
    stack.program = PROJECT
    stack.configure({"on_leave": "keep_data"})
    password = stack.output("backup_password")

    folder = PROJECT / ".recovery" / stack.name
    shutil.rmtree(folder, ignore_errors=True)
    folder.parent.mkdir(exist_ok=True)
    folder.touch()  # root can write into any directory
    try:
        assert "the password of the backup store would be lost with the stack" in refused_destroy(stack)
    finally:
        folder.unlink()
    assert stack.attempt_operation("status").returncode == 0

    assert "m1: the data is kept" in one_line(stack.pulumi(*DESTROY))
    assert former.on_all(machines, KEPT_DATA) == ["1\n"] * 3
    [page] = folder.glob("*.md")
    assert password in page.read_text()
    stack.forget()


def test_data_is_deleted_only_if_the_record_and_the_configuration_agree(machines: Machines, tmp_path: Path) -> None:
    stack = new_stack(machines, tmp_path, on_leave="delete_data", allow=["even_size"])
    stack.up()
    stack.configure({"on_leave": "keep_data"})
    set_members(stack, machines, named("m1", "m2"))
    assert "data of m3 is deleted" not in one_line(stack.pulumi("preview"))
    stack.up()
    assert machines.run("m3", KEPT_DATA) == "1\n"

    typed = stack.attempt_operation("shutdown", "m1")
    assert (typed.returncode, "needs m1 for quorum" in typed.stderr) == (3, True), typed.stderr

    stack.configure({"on_leave": "delete_data"})
    stack.up()
    stack.configure({"on_leave": " Delete_Data "})
    stack.pulumi(*DESTROY)
    assert [machines.attempt(name, "test -e /opt/etcd").returncode for name in ALL] == [1, 1, 0]
    stack.forget()


@pytest.mark.parametrize(("options", "kept"), [((), "1\n"), (("--run-program",), "0\n")], ids=["plain", "run-program"])
def test_the_data_of_a_program_is_deleted_only_if_the_destroy_runs_it(
    machines: Machines, tmp_path: Path, options: tuple[str, ...], kept: str
) -> None:
    stack = Stack("destroy", tmp_path, {})
    arguments = machines.config("test", on_leave="delete_data", ssh={"private_key": machines.key})
    arguments["members"] = {"m1": arguments["members"]["m1"]}
    own_program(tmp_path, f"Cluster('test', **{arguments!r})")
    for shared in (".venv", ".cache"):
        (tmp_path / shared).symlink_to(PROJECT / shared)
    stack.program = tmp_path
    stack.up()
    stack.pulumi(*DESTROY, *options)
    assert machines.run("m1", KEPT_DATA) == kept
    stack.forget()


def test_a_cluster_that_is_taken_out_of_its_program_is_uninstalled(machines: Machines, tmp_path: Path) -> None:
    stack = Stack("destroy", tmp_path, {})
    own_program(tmp_path, f"Cluster('test', **{machines.config('test', ssh={'private_key': machines.key})!r})")
    for shared in (".venv", ".cache"):
        (tmp_path / shared).symlink_to(PROJECT / shared)
    stack.program = tmp_path
    stack.up()
    own_program(tmp_path)
    stack.up()
    assert all(machines.attempt(one["name"], "systemctl is-active etcd").returncode for one in machines.machines)
    stack.forget()


def test_an_interrupted_destroy_is_reported_and_can_be_undone(
    machines: Machines, released: Path, tmp_path: Path
) -> None:
    stack = new_stack(machines, tmp_path)
    stack.program = released
    stack.up()
    stack.program = PROJECT
    cluster_id, members = stack.output("cluster_id"), listed(machines)

    destroy_until(stack, "test-rollout")
    status = stack.attempt_operation("status")
    assert (status.returncode, "the destroy of test is not finished" in status.stdout) == (4, True), status.stdout
    assert stack.attempt_operation("reboot").returncode == 3

    destroy_until(stack, "test-peer-authority-g1-certificate")
    status = stack.attempt_operation("status")
    assert "the destroy of test is not finished. If you want to keep the cluster" in one_line(status.stderr)
    stack.up()
    stack.operation("status")
    assert (stack.output("cluster_id"), listed(machines)) == (cluster_id, members)

    destroy_until(stack, "test-peer-authority-g1-key")
    running = processes(machines, *ALL)
    for text in (stack.attempt_operation("status").stderr, stack.failed_up()):
        assert "has deleted CAs or data" in one_line(text)
        assert "Adopt a cluster whose state is lost" in one_line(text)
    assert processes(machines, *ALL) == running
    stack.forget()
    new = new_stack(machines, tmp_path, "destroy-2", adopt=cluster_id)
    new.up()
    assert (new.output("cluster_id"), listed(machines)) == (cluster_id, members)
    new.forget()


def half_adopted(machines: Machines, folder: Path, program: Path) -> Stack:
    former.set_up_by_hand(machines)
    stack = former.new_stack("destroy", machines, folder, adopt=former.former_members(machines)[0])
    stack.configure({"settings": {"quota": "3GiB", "election_timeout": "1500ms"}})
    stack.configure({"adopt_without": ["gateway", "initial-election-tick-advance"]})
    stack.program = program
    kill_up_at(stack, "  take over m", 2)
    stack.program = PROJECT
    former.wait_until_former_is_healthy(machines)
    return stack


def test_a_half_adopted_cluster_survives_a_destroy_and_is_given_back(machines: Machines, tmp_path: Path) -> None:
    stack = half_adopted(machines, tmp_path, PROJECT)
    before = stack.urns()
    text = refused_destroy(stack)
    assert "the adoption of test is not finished" in text
    assert stack.urns() == before
    for name, command in dict(GIVE_BACK.findall(text)).items():
        machines.run(name, command)
    stack.pulumi(*DESTROY)
    assert former.on_all(machines, "readlink /proc/$(pgrep -x etcd)/exe") == ["/opt/etcd/bin/etcd\n"] * 3
    former.former_etcdctl(machines, "put after destroy")
    stack.forget()


def test_a_cluster_that_0_8_has_half_adopted_survives_a_destroy_and_the_adoption_can_be_finished(
    machines: Machines, released: Path, tmp_path: Path
) -> None:
    stack = half_adopted(machines, tmp_path, released)
    assert "the adoption of test is not finished" in refused_destroy(stack)
    former.former_etcdctl(machines, "put after destroy")
    stack.up()
    assert former.on_all(machines, "ps -o user= -C etcd") == ["etcd\n"] * 3
    former.former_etcdctl(machines, "put after up")
    stack.forget()
