"""One cluster meets the everyday faults while a client writes. An administrator does only what is printed.

The model of the walk meets the same faults, and must give the planner the same facts as the machines.
"""

import time
from collections.abc import Callable, Iterator
from copy import deepcopy
from pathlib import Path
from unittest.mock import Mock

import pytest

from etcd_cluster.apply import reconcile
from etcd_cluster.state.observed import Observation
from tests.engine.conftest import VERSION, made
from tests.engine.helpers import everyday_faults as faults
from tests.engine.helpers.facts import differences
from tests.engine.helpers.stack import PROJECT
from tests.engine.helpers.steps import record, recorded, recording_environment, recording_to
from tests.soak.administrator import Administrator
from tests.soak.hosts import Hosts
from tests.soak.site import PATIENCE, UP, Site
from tests.soak.walk import plain_configuration
from tests.walk import histories
from tests.walk.administrator import lead_out
from tests.walk.commands import STATUS, command
from tests.walk.edges import simulated
from tests.walk.etcd import settle
from tests.walk.world import World

pytestmark = pytest.mark.soak

Fault = Callable[[Hosts, World], None]
BROKEN = "the repair"  # the first moment. All others are steps
LOGIN_FAULTS = (faults.keys_rejected, faults.sudo_rejected, faults.connections_closed_and_stopped, faults.host_slow)
FAULTS = (
    faults.stopped,
    faults.frozen,
    faults.log_damaged,
    faults.database_damaged,
    faults.data_deleted,
    faults.disk_rolled_back,
    faults.disk_full,
    faults.database_full,
    faults.disk_read_only,
    *LOGIN_FAULTS,
    faults.host_off,
    faults.host_reinstalled,
    faults.host_lost,
    faults.quorum_lost,
)
OUTAGES = (faults.database_full, faults.quorum_lost)
SYMPTOMS = {  # the headings of troubleshooting.md
    **dict.fromkeys(FAULTS, "A member does not start"),
    **dict.fromkeys((faults.host_off, faults.host_reinstalled, faults.host_lost), "A host is down"),
    **dict.fromkeys(LOGIN_FAULTS, "A host is down"),
    faults.database_full: "No writes",
    faults.quorum_lost: "No quorum",
}
RESTARTED_BY_SYSTEMD = (
    faults.disk_full,
    faults.disk_read_only,
    faults.host_off,
)  # on machines, `pulumi up` can be quicker
# These steps wait while the facts still change, or depend on who has won an election.
NOT_COMPARED = ("WaitHealthy", "RecordNewMember", "CheckRestored", "MoveLeader")


def say(line: str, details: str) -> None:
    print(time.strftime("%X"), line, details, sep="\n", flush=True)  # noqa: T201  pytest shows it after a failure


@pytest.fixture(scope="module")
def site(the_lab: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:  # noqa: ARG001
    with made("repairs", 4) as machines:
        hosts = Hosts(machines)
        config = plain_configuration(hosts, VERSION)
        config["settings"]["quota"] = "24MiB"
        config["limits"]["connect"] = "5s"
        site = Site(hosts, tmp_path_factory.mktemp("repairs"), config, say)
        try:
            assert site.run(*UP).code == 0
            yield site
        finally:
            site.remove()


@pytest.fixture(scope="module")
def world(tmp_path_factory: pytest.TempPathFactory) -> World:
    with simulated(tmp_path_factory.mktemp("model")):
        return histories.cluster(backup=False, authentication=True)


def repair_machines(site: Site, steps: Path) -> set[str]:
    """The commands that were needed, without their options."""
    record(steps, BROKEN, site.stack.operation("observe").stdout)
    site.last, site.settled = None, deepcopy(site.config)
    with pytest.MonkeyPatch.context() as patch:
        for name, value in recording_environment(steps).items():
            patch.setenv(name, value)
        patch.setattr(site, "run", run := Mock(wraps=site.run))
        Administrator(site).repair()
    commands = (call.args for call in run.call_args_list)
    return {
        " ".join(arguments[:2] if arguments[0] == "pulumi" else ("etcd-cluster", arguments[0]))
        for arguments in commands
    }


def manual_for(fault: Fault) -> str:
    start, *sections = (PROJECT / "docs/troubleshooting.md").read_text().split("\n## ")
    [section] = [text for text in sections if text.startswith(SYMPTOMS[fault])]
    return start + section


def repair_model(world: World, steps: Path) -> None:
    settle(world)
    with simulated(steps.parent), pytest.MonkeyPatch.context() as patch:
        record(steps, BROKEN, command(world, "observe").message)
        patch.setattr(reconcile, "apply_step", recording_to(steps))
        lead_out(world, STATUS)


def moments(steps: Path) -> dict[str, Observation]:
    return {moment: seen for moment, seen in recorded(steps).items() if not moment.startswith(NOT_COMPARED)}


@pytest.mark.parametrize("fault", FAULTS)
def test_the_advice_repairs_a_fault_and_the_model_has_the_same_facts(
    fault: Fault, site: Site, world: World, tmp_path: Path
) -> None:
    fault(site.hosts, world)
    if fault in OUTAGES:
        site.disturbed(serves=False)
    else:
        assert site.client.is_served(PATIENCE)
    commands = repair_machines(site, tmp_path / "machines")
    assert site.client.lost(site.restores) == []
    assert bool(site.restores) == (fault is faults.quorum_lost)

    repair_model(world, tmp_path / "model")
    real, model = moments(tmp_path / "machines"), moments(tmp_path / "model")
    if fault not in RESTARTED_BY_SYSTEMD:
        assert real.keys() == model.keys()
    found = [f"before {moment}: {one}" for moment in model for one in differences(real[moment], model[moment])]
    assert not found, "\n".join(found)
    assert [line for line in commands if line not in manual_for(fault)] == []
