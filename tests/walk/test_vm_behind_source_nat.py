"""A VM behind source NAT does not leave for a rebuild: its successor has the same address, and could not join."""

import pytest

from etcd_cluster.ssh.script import Script
from tests.helpers.wrapping import one_line
from tests.walk.commands import UP, command
from tests.walk.configuration import Hardware
from tests.walk.histories import cluster, rebuild_m1
from tests.walk.script_faults import intercept


@pytest.mark.parametrize("line", [UP, (*UP, "--skip-preview"), ("leave", "m1")], ids=" ".join)
def test_a_vm_behind_source_nat_stays_a_member(line: tuple[str, ...], monkeypatch: pytest.MonkeyPatch) -> None:
    def broken_links(name: str, script: Script) -> str:
        return "\n".join(one for one in script.values["TARGETS"].split() if name == "m1" and "2380" in one)

    world = cluster(vms=Hardware())
    rebuild_m1(world)
    intercept(monkeypatch, "try_links", broken_links)
    intercept(monkeypatch, "watch_sources", lambda *_: "198.51.100.1")

    refused = command(world, *line)

    assert (refused.code, world.serving) == (3, ["m1", "m2", "m3"])
    assert "m1 is not removed or added" in one_line(refused.message)
