"""`shutdown` stops members before their machines are deleted; `guard` waits for members on new machines."""

import asyncio

import pytest

from etcd_cluster.advice.errors import NotHealthyError, OperationError, RefusalError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.hypervisors import live
from etcd_cluster.hypervisors.virsh import HypervisorError
from etcd_cluster.observe.cluster import observe
from etcd_cluster.ssh.script import Script
from etcd_cluster.stack import export
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.members import guard
from etcd_cluster.workflows.members.guard import wait_for_member
from etcd_cluster.workflows.members.join import join_cluster
from etcd_cluster.workflows.members.leave import leave_cluster
from etcd_cluster.workflows.members.shutdown import stop_member
from tests.helpers.desired_states import desired, file_set
from tests.helpers.observations import BARE, changed
from tests.helpers.runs import run
from tests.helpers.world import World, world


@pytest.fixture(autouse=True)
def _state_without_domains(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: {})


def running(size: int) -> World:
    place = world(size)
    run(place)
    place.held = set()
    return place


def virtual(place: World) -> None:
    members = tuple(copy_with(target, data_volume=True) for target in place.wanted.members)
    place.wanted = copy_with(place.wanted, members=members)


def down(place: World, *names: str) -> None:
    for name in names:
        place.machines[name].wanted, place.machines[name].running = False, None


def stop(place: World, name: str, wanted: Desired | None = None, **notes) -> None:
    place.pass_gate()
    asyncio.run(stop_member(name, wanted or place.wanted, place, MemberNotes(**notes)))


def test_the_leader_moves_leadership_before_it_is_stopped() -> None:
    place = running(3)
    stop(place, "m1")
    assert [done for done, _ in place.done[-2:]] == ["etcdctl", "stop"]
    assert place.leader() in {"m2", "m3"}


def test_a_vm_keeps_running_if_its_hypervisor_cannot_be_read(monkeypatch: pytest.MonkeyPatch) -> None:
    place = running(3)
    virtual(place)
    monkeypatch.setattr(live, "read_vms", lambda _: asyncio.sleep(0, {"m1": HypervisorError("no connection")}))
    with pytest.raises(RefusalError, match=r"the VM of m1 was not compared with the state.* no connection"):
        stop(place, "m1")
    assert place.machines["m1"].running
    stop(place, "m1", skipped_checks=("domain",))
    assert not place.machines["m1"].running


def test_an_unreachable_vm_is_not_deleted_while_the_cluster_needs_its_member() -> None:
    place = running(3)
    virtual(place)
    place.machines["m1"].reachable = False
    stop(place, "m1")  # m2 and m3 have quorum without m1
    down(place, "m3")
    with pytest.raises(RefusalError, match="1 of the other members are healthy"):
        stop(place, "m1")
    down(place, "m1")
    place.machines["m3"].wanted = True
    stop(place, "m1")


def test_an_unreachable_existing_host_does_not_stop_a_run_because_it_is_not_deleted() -> None:
    place = running(4)
    place.machines["m4"].reachable = False
    asyncio.run(leave_cluster("m4", place.wanted, place))
    stop(place, "m4", copy_with(place.wanted, known_cluster="c1"), export_error="no passphrase")


def test_an_unreachable_vm_is_not_deleted_if_the_cluster_is_unreachable_too() -> None:
    place = running(3)
    virtual(place)
    for machine in place.machines.values():
        machine.reachable = False
    bootstrapped = copy_with(place.wanted, known_cluster="c1")
    with pytest.raises(RefusalError, match=r"m1 cannot be stopped: .*\nm2, m3: the host is unreachable: switched off"):
        stop(place, "m1", bootstrapped)
    stop(place, "m1", bootstrapped, vm_deleted=True)
    with pytest.raises(OperationError, match="no passphrase"):
        stop(place, "m1", bootstrapped, export_error="no passphrase")
    stop(place, "m1")  # there is no cluster yet


def test_a_crashing_member_can_always_be_stopped_because_a_new_machine_may_repair_it() -> None:
    place = running(3)
    place.bad_settings = {("m2", "plain")}
    place.launch("m2", place.machines["m2"])
    place.now += 9
    stop(place, "m2")
    assert not place.machines["m2"].wanted


def test_members_can_be_stopped_if_the_cluster_certainly_has_no_quorum() -> None:
    place = running(3)
    down(place, "m2", "m3")
    stop(place, "m1")
    assert not place.machines["m1"].wanted


def test_one_of_two_members_can_be_stopped_because_a_restart_would_interrupt_the_cluster_too() -> None:
    place = running(2)
    stop(place, "m1")
    assert not place.machines["m1"].wanted


def test_the_previous_name_of_a_member_does_not_stop_the_renamed_member(capsys: pytest.CaptureFixture[str]) -> None:
    place = running(3)
    place.machines["a"] = place.machines["m1"]
    previous = copy_with(place.wanted.target("m1"), name="a")
    stop(place, "a", copy_with(place.wanted, members=(previous, *place.wanted.members[1:])))
    assert place.machines["m1"].wanted
    assert "a: the member at https://192.0.2.1:2380 is m1 now, so it was not stopped" in capsys.readouterr().err


def waited(place: World, name: str) -> str:
    wanted = copy_with(place.wanted, known_cluster="c1")
    return asyncio.run(wait_for_member(name, wanted, place))


def test_guard_does_not_wait_for_members_that_were_down_before() -> None:
    place = running(5)
    down(place, "m3")
    assert waited(place, "m2") == '{"host_identity": "one"}'


def test_guard_does_not_wait_for_a_member_that_was_down_in_a_cluster_without_quorum() -> None:
    place = running(3)
    down(place, "m1", "m2")
    sleep = place.sleep

    async def started(seconds: float) -> None:
        place.machines["m1"].wanted = True
        await sleep(seconds)

    place.sleep = started  # type: ignore[method-assign]
    assert waited(place, "m1")


def test_guard_of_the_same_machine_does_not_block_the_run_that_removes_a_failed_member(monkeypatch) -> None:
    monkeypatch.setenv("PULUMI_COMMAND_STDOUT", '{"host_identity": "one"}')
    place = running(3)
    down(place, "m3")
    wanted = copy_with(place.wanted, known_cluster="c1")
    assert asyncio.run(wait_for_member("m2", wanted, place)) == '{"host_identity": "one"}'


def test_guard_waits_for_members_that_were_healthy_before() -> None:
    place = running(5)
    place.wanted = desired(5, file_set())
    sleep = place.sleep

    async def stopped(seconds: float) -> None:
        down(place, "m3")
        await sleep(seconds)

    place.sleep = stopped  # type: ignore[method-assign]
    with pytest.raises(NotHealthyError, match="m3: the member is not healthy"):
        waited(place, "m2")


def test_guard_waits_for_as_long_as_the_member_receives_data() -> None:
    place = running(3)
    down(place, "m2")
    sleep, ask, began = place.sleep, place.run, place.now

    async def answer(name: str, script: Script, seconds: float | None = None) -> str:
        return f"{place.now // 5:.0f}" if script.name == "received" else await ask(name, script, seconds)

    async def started(seconds: float) -> None:
        await sleep(seconds)
        place.machines["m2"].wanted = place.now - began > 4 * place.wanted.limits.step

    place.run, place.sleep = answer, started  # type: ignore[method-assign]
    assert waited(place, "m2")


def test_guard_gives_the_installation_the_start_and_the_join_each_their_own_time(monkeypatch) -> None:
    place = running(3)
    began, seconds = place.now, 0.8 * place.wanted.limits.step
    silent = {"status": None, "entries": None}
    unstarted = BARE | {"current": None}
    stages = [unstarted | {"installed": False}, unstarted, silent]

    async def observe_in_stages(wanted: Desired, hosts: World) -> Observation:
        seen = await observe(wanted, hosts)
        remaining = stages[int((place.now - began) // seconds) :]
        return changed(seen, "m2", **remaining[0]) if remaining and "m2" in wanted.names else seen

    monkeypatch.setattr(guard, "observe", observe_in_stages)
    assert waited(place, "m2")
    assert place.now - began > 2 * place.wanted.limits.step


def test_recreated_machines_restore_the_quorum_one_at_a_time() -> None:
    place = running(3)
    down(place, "m1", "m2", "m3")
    place.launch("m1", place.machines["m1"])
    waited(place, "m1")  # m1 alone has no quorum, but the next machine is created only after `guard` has ended
    place.launch("m2", place.machines["m2"])
    waited(place, "m2")
    assert place.healthy("m1")
    place.machines["m3"].rebuild()
    with pytest.raises(NotHealthyError, match="m3: etcd is installed, but has not been started yet") as error:
        waited(place, "m3")
    assert "etcd-cluster:limits.step 12s" in str(error.value)
    assert "journalctl" not in str(error.value), "the journal is empty before the first start"


def test_two_lost_machines_of_five_are_replaced_one_at_a_time() -> None:
    place = running(5)
    place.wanted = copy_with(place.wanted, known_cluster="c1")
    for name in ("m2", "m3"):
        place.machines[name].rebuild()
        place.machines[name].reachable = False
    for name in ("m2", "m3"):
        asyncio.run(leave_cluster(name, place.wanted, place))
        stop(place, name)
        place.machines[name].reachable = True
        asyncio.run(join_cluster(name, place.wanted, place))
        waited(place, name)
    assert all(place.healthy(name) for name in place.machines)
    assert not place.learners
