"""The cluster of this folder. `tests/conftest.py` gives all its files to one worker."""

from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers.maintenance import SETTINGS
from tests.engine.helpers.stack import Stack


@pytest.fixture(scope="package")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("running") as those:
        yield those


@pytest.fixture(scope="package")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """Create the cluster, and check what its first preview and its first run print."""
    config = machines.config("running", settings=SETTINGS, limits={"step": "40s"}, allow=["no_backups"])
    stack = Stack("running", tmp_path_factory.mktemp("running"), config)
    stack.secret("ssh.private_key", machines.key)
    first = stack.pulumi("preview")
    assert "running: no cluster yet" in first
    assert "plan: bootstrap a new cluster on m1, m2, m3" in first
    assert "      then wait until m1, m2 and m3 are healthy\n" in first
    assert "      then turn authentication on\n\nResources:" in first
    messages, _, outputs = stack.up().rpartition("\nResources:")[0].partition("\nOutputs:")
    assert "Check it: etcd-cluster status --stack running\n" in messages.partition("\nDiagnostics:")[2]
    assert "Check it: etcd-cluster status --stack running" in "".join(outputs.splitlines()[-11:])
    assert "Now: 3 of 3 members healthy" in "".join(outputs.splitlines()[-3:])
    yield stack
    stack.forget()
