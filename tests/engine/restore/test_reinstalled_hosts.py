"""All hosts are reinstalled with their previous keys, and only a snapshot file is left."""

import re
import shutil
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.members import voters
from tests.engine.helpers.restores import MEMBERS, RESTORE_COMMAND, run_printed
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.wrapping import one_line


def save_a_snapshot(machines: Machines, file: Path) -> None:
    machines.run("m1", "etcdctl put key saved && /opt/etcd/check/snapshot /srv/shared/etcd.db")
    shutil.move(PROJECT / ".lab/machines" / machines.name / "shared/etcd.db", file)
    machines.run("m1", "etcdctl put key later")


def install_etcd_as_advised(stack: Stack, machines: Machines) -> str:
    """Returns the command for the restore, which the refusal of this run prints."""
    assert re.search(r"run:\n +pulumi up --stack \S+ *$", stack.attempt_operation("status").stdout, re.MULTILINE)
    previewed = stack.run("up", "--yes")
    assert previewed.code != 0, previewed.text
    advice = "If all data of the members is lost for good, in the project directory, run: pulumi up --skip-preview"
    assert advice in one_line(previewed.text), previewed.text
    refused = stack.failed_up()
    assert "No new, empty cluster is bootstrapped instead" in refused, refused
    for name in MEMBERS:
        machines.run(name, "! systemctl is-active etcd")
    [command] = set(RESTORE_COMMAND.findall(refused))
    return command


@pytest.mark.soak
def test_the_printed_commands_restore_the_cluster_from_a_snapshot_file(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    stack.up()
    previous_files = shutil.copytree(PROJECT / ".clients" / stack.name / "admin", tmp_path / "admin")
    previous_client = stack.output("etcdctl").replace(f".clients/{stack.name}/admin", str(previous_files))
    assert str(previous_files) in previous_client
    save_a_snapshot(machines, tmp_path / "etcd.db")
    for name in MEMBERS:
        lab("machines", "wipe", "--set", machines.name, name)

    command = install_etcd_as_advised(stack, machines)
    run_printed(stack, command.replace("FILE", str(tmp_path / "etcd.db")))

    assert voters(machines) == [*MEMBERS]
    assert lab("run", *previous_client.split(), "get", "key", "--print-value-only") == "saved\n"
    stack.operation("status")
    stack.up()
    stack.pulumi("preview", "--expect-no-changes")
