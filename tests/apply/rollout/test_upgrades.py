"""Upgrades to the next minor version, and downgrades."""

import asyncio
from contextlib import suppress
from copy import deepcopy

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from etcd_cluster.advice.errors import NotHealthyError, OperationError, RefusalError, ScriptError
from etcd_cluster.advice.faults import Fault
from etcd_cluster.ssh.script import Script
from tests.helpers.bounds import KILL_STEP, bound
from tests.helpers.desired_states import file_set
from tests.helpers.minors import minor
from tests.helpers.runs import assert_at, at, go
from tests.helpers.world import KilledError, World


def test_each_minor_upgrade_takes_one_snapshot_and_the_one_to_3_6_checks_for_v2_data() -> None:
    place = at("3.5.35")
    done = go(place, "3.6.16")
    assert done[:4] == [("check_v2store", "m1"), ("check_v2store", "m2"), ("check_v2store", "m3"), ("snapshot", "m1")]
    assert [verb for verb, _ in done].count("switch_file_set") == 3
    assert_at(place, "3.6.16")
    done = go(place, "3.7.3")
    assert [verb for verb, _ in done].count("snapshot") == 1
    assert ("check_v2store", "m1") not in done
    assert_at(place, "3.7.3")


def test_every_member_of_a_cluster_from_3_5_writes_a_raft_snapshot_before_the_first_runs_3_7() -> None:
    place = at("3.5.35", "3.6.16")
    assert place.old_entries == {"m1", "m2", "m3"}
    go(place, "3.7.3")
    assert not place.old_entries
    assert "etcdctl" not in [verb for verb, _ in go(at("3.6.16"), "3.7.3")[:5]], "no old entries, no raft snapshot"


def test_no_member_switches_to_3_7_if_one_writes_no_raft_snapshot() -> None:
    place = at("3.5.35", "3.6.16")
    place.stuck = True
    with pytest.raises(NotHealthyError, match="m1, m2, m3: its newest raft snapshot is of entry 0, but"):
        go(place, "3.7.3")
    assert place.lowering == ""
    assert {machine.running for machine in place.machines.values()} == {file_set(release="3.6.16").id}


def test_a_new_cluster_changes_its_minor_only_after_its_data_have_the_running_one() -> None:
    place = at("3.6.16")
    assert place.storage == {}, "etcd reports the versions of new data only after seconds"
    assert go(place, "3.6.16") == []
    go(place, "3.7.3")
    assert_at(place, "3.7.3")


@pytest.mark.parametrize(("before", "check"), [("3.5.35", "check_v2store"), ("3.6.16", "raft_log")])
def test_all_hosts_are_checked_at_the_same_time(monkeypatch: pytest.MonkeyPatch, before: str, check: str) -> None:
    place, after = at(before), {"3.5.35": "3.6.16", "3.6.16": "3.7.3"}[before]
    run, all_started = place.run, asyncio.Barrier(3)

    async def meet(name: str, script: Script, seconds: float | None = None) -> str:
        if script.name == check:
            async with asyncio.timeout(5):
                await all_started.wait()
        return await run(name, script, seconds)

    monkeypatch.setattr(place, "run", meet)
    go(place, after)
    assert_at(place, after)


def test_a_patch_needs_no_snapshot() -> None:
    assert {verb for verb, _ in go(at("3.6.14"), "3.6.16")} == {"switch_file_set", "mark_last_good", "etcdctl"}


def test_a_check_for_v2_data_that_lacks_memory_gets_the_edit_that_helps(monkeypatch: pytest.MonkeyPatch) -> None:
    place = at("3.5.35")
    run, fault = place.run, Fault("v2_check_killed", {"limit": str(1 << 30)})

    async def kill_check(name: str, script: Script, seconds: float | None = None) -> str:
        if script.name == "check_v2store":
            raise ScriptError(name, script.name, 66, str(fault), fault)
        return await run(name, script, seconds)

    monkeypatch.setattr(place, "run", kill_check)
    with pytest.raises(OperationError, match=r"(?s)1024 MiB.*previous `release`.*settings.snapshot_count 10000 &&"):
        go(place, "3.6.16")


def test_a_skipped_minor_and_v2_data_are_refused_before_any_change() -> None:
    place = at("3.5.35")
    with pytest.raises(RefusalError, match=r"Change to the latest release of 3.6, then run 'pulumi up'"):
        go(place, "3.7.3")
    place.old_data = {"m3"}
    with pytest.raises(RefusalError, match=r"m3: etcd 3.6 cannot read the data of this member: detected custom"):
        go(place, "3.6.16")
    assert {machine.running for machine in place.machines.values()} == {file_set(release="3.5.35").id}


@pytest.mark.parametrize(("above", "below"), [("3.7.3", "3.6.16"), ("3.6.16", "3.5.35")])
def test_an_earlier_minor_needs_release_downgrade_and_uses_the_downgrade_of_etcd(above: str, below: str) -> None:
    place = at(above)
    with pytest.raises(RefusalError, match=rf"etcd-cluster:release.downgrade {minor(below)}"):
        go(place, below)
    done = go(place, below, downgrade=minor(below))
    assert [verb for verb, _ in done[:3]] == ["snapshot", "etcdctl", "etcdctl"], "snapshot, validate, enable"
    assert [verb for verb, _ in done].count("switch_file_set") == 3
    assert_at(place, below)


def cuts(ready: World, release: str, downgrade: str = "") -> range:
    """The boundaries between two changes of this upgrade or downgrade."""
    place = deepcopy(ready)
    go(place, release, downgrade=downgrade)
    assert place.changes > ready.changes
    return range(0, 2 * (place.changes - ready.changes), KILL_STEP)


@pytest.mark.slow
def test_a_downgrade_that_was_killed_anywhere_is_finished_by_the_next_run() -> None:
    ready = at("3.7.3")
    for cut in cuts(ready, "3.6.16", "3.6"):
        place = deepcopy(ready)
        with pytest.raises(KilledError):
            go(place, "3.6.16", downgrade="3.6", cut=cut)
        go(place, "3.6.16", downgrade="3.6")
        assert_at(place, "3.6.16")


@pytest.mark.slow
@pytest.mark.parametrize(("above", "below"), [("3.7.3", "3.6.16"), ("3.6.16", "3.5.35")])
def test_a_downgrade_that_was_killed_anywhere_is_cancelled_by_the_later_release(above: str, below: str) -> None:
    ready = at(above)
    for cut in cuts(ready, below, minor(below)):
        place = deepcopy(ready)
        with pytest.raises(KilledError):
            go(place, below, downgrade=minor(below), cut=cut)
        with suppress(RefusalError):  # all run the earlier release, and the last one has not started yet
            go(place, above)
        asyncio.run(place.sleep(3))
        go(place, above)
        assert_at(place, above)


@pytest.mark.slow
@pytest.mark.parametrize("then", ["3.6.16", "3.7.3"])
def test_an_upgrade_to_3_7_that_was_killed_anywhere_is_finished_or_undone_by_the_next_run(then: str) -> None:
    ready = at("3.5.35", "3.6.16")
    for cut in cuts(ready, "3.7.3"):
        place = deepcopy(ready)
        with suppress(KilledError):
            go(place, "3.7.3", cut=cut)
        try:
            go(place, then)
        except RefusalError:
            assert "3.6.16" not in {
                place.machines[name].stored[place.machines[name].running or ""]["RELEASE"] for name in place.machines
            }
        else:
            assert_at(place, then)


def test_a_downgrade_that_etcd_does_not_finish_restarts_no_member() -> None:
    place = at("3.7.3")
    place.stuck = True
    with pytest.raises(NotHealthyError, match=r"m1, m2, m3: its storage version is not 3.6 yet"):
        go(place, "3.6.16", downgrade="3.6")
    assert {machine.running for machine in place.machines.values()} == {file_set(release="3.7.3").id}


OLDEST = at("3.5.35")
CHANGES = st.tuples(
    st.sampled_from(["3.5.35", "3.6.16", "3.7.3"]), st.booleans(), st.integers(0, 45), st.integers(0, 4)
)


@pytest.mark.slow
@settings(max_examples=bound(quick=25, full=200), deadline=None)
@given(targets=st.lists(CHANGES, min_size=1, max_size=5))
def test_no_member_runs_a_release_that_cannot_read_its_data(
    targets: list[tuple[str, bool, int, int]],
) -> None:
    place = deepcopy(OLDEST)
    for release, asked, cut, pause in targets:
        with suppress(KilledError, OperationError):
            go(place, release, downgrade=minor(release) if asked else "", cut=cut)
        asyncio.run(place.sleep(pause))
    asyncio.run(place.sleep(5))
    with suppress(RefusalError):  # a skipped minor version, or a downgrade without release.downgrade
        go(place, targets[-1][0], downgrade=minor(targets[-1][0]))
        assert_at(place, targets[-1][0])
