"""Not checked is never well: each script that `status` runs fails in turn, on each host."""

import pytest

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from tests.walk.commands import command
from tests.walk.histories import cluster
from tests.walk.hosts import Connections

REASON = "out-of-order"
ONLY_WARNINGS = {"open_store"}  # a store that is lost is only a warning too


@pytest.mark.slow
@pytest.mark.parametrize("is_lost", [False, True], ids=["the script fails", "the connection breaks"])
def test_status_reports_each_probe_that_fails(is_lost: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster(authentication=True, clients=("cp1",))
    run = Connections.run
    probes = set()
    broken = None

    async def run_or_fail(hosts, name, script, seconds=None):
        probe = (script.name, script.values.get("PLANE", ""), name)
        probes.add(probe)
        if probe == broken:
            raise UnreachableError(name, REASON) if is_lost else ScriptError(name, script.name, 1, REASON)
        return await run(hosts, name, script, seconds)

    assert command(world, "pulumi", "up").code == 0  # kubeadm has run since the first one
    monkeypatch.setattr(Connections, "run", run_or_fail)
    assert command(world, "status").code == 0
    assert {script for script, *_ in probes} >= {"observe", "inspect", "try_links", "rejected", "accounts"}
    unreported = []
    for broken in sorted(probes):
        strict = ["--strict"] if broken[0] in ONLY_WARNINGS else []
        status = command(world, "status", *strict)
        if status.code != 4 or REASON not in status.message:
            unreported.append(broken)
    assert unreported == []
