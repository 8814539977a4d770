"""A job that deletes old files destroys a backup store in a directory. The advice names the job, and leads out."""

import shutil
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.screens import shown
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

STORE = "/srv/shared/backups"
JOB = "If a lifecycle rule or a cleanup job deletes old files in the store"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    lab("restic")
    with made("cleanup", 1) as those:
        yield those


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    backup = {"store": STORE, "restic": {"archive": ".cache/restic/restic.deb"}}
    stack = Stack("cleanup", tmp_path_factory.mktemp("cleanup"), machines.config("test", backup=backup))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()
    shutil.rmtree(PROJECT / ".recovery" / stack.name, ignore_errors=True)


def test_the_advice_names_the_job_and_a_new_path_gets_backups(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "touch /root/yesterday; etcdctl put kept always")
    stack.operation("backup")
    machines.run("m1", f"find {STORE} -type f ! -newer /root/yesterday -delete")

    status = stack.attempt_operation("status", "--strict")
    advice = one_line(shown(status.stdout))
    assert (status.returncode, advice.count(JOB)) == (4, 1)
    assert "backup.store to a new path" in advice
    on_host = machines.attempt("m1", "/opt/etcd/backup/bin/backup now").stderr
    assert JOB in on_host
    assert f"'pulumi up --stack {stack.name}'" in on_host

    stack.set_key("backup.store", f"{STORE}-2")
    stack.up()
    stack.operation("backup")
    stack.operation("drill")
    assert JOB not in one_line(stack.operation("status").stdout)
