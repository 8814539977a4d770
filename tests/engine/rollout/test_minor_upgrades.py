"""Upgrades and downgrades of minor versions while clients write. No acknowledged write may be lost."""

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.engine.conftest import VERSION, Machines, lab, made
from tests.engine.helpers.members import plan, set_members, voters
from tests.engine.helpers.releases import FIRST, LAST, release
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.engine.helpers.writes import writing
from tests.helpers.released import V0_3_0, checkout
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

ETCDCTL = "/opt/etcd/current/settings/etcdctl --endpoints=$(paste -sd, /opt/etcd/endpoints)"
STATUS = f"{ETCDCTL} endpoint status -w json"


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """New machines for each test."""
    for version in (FIRST, LAST):
        lab("release", version)
    with made("ladder") as those:
        yield those


@contextmanager
def cluster_with_clients(machines: Machines, folder: Path, version: str) -> Iterator[Stack]:
    """A new cluster with this version, to which clients write all the time."""
    stack = Stack("ladder", folder, machines.config("ladder", release=release(version)))
    try:
        stack.secret("ssh.private_key", machines.key)
        stack.up()
        with writing(stack, rate=5):
            yield stack
    finally:
        stack.forget()


def set_release(stack: Stack, version: str, **more: str) -> None:
    """Sets the release in the configuration."""
    stack.configure({"release": release(version) | more})


def refusal(stack: Stack) -> str:
    """Return the output of a preview that fails, in one line."""
    failed = stack.run("preview")
    assert failed.code != 0
    return one_line(failed.text)


def apply_plan(stack: Stack) -> str:
    """Runs preview and `pulumi up`, checks that `up` follows the plan of the preview, and returns this plan."""
    preview = stack.pulumi("preview")
    output, planned = stack.up(), plan(preview)
    assert plan(output) == planned or leader(output) != leader(preview), "the plan changed, but the leader did not"
    for member in ("m1", "m2", "m3"):
        assert bool(re.search(rf"\ds  restart {member}\b", output)) == (f"restart {member}" in planned)
    return planned


def leader(output: str) -> str:
    """The leader in the output of a preview or of `pulumi up`."""
    return output.partition("members healthy, leader ")[2][:2]


def versions(machines: Machines) -> list[str]:
    command = "readlink /proc/$(systemctl show -p MainPID --value etcd)/exe"
    return sorted(
        machines.run(one["name"], command).split("releases/")[1].partition("-")[0].split("/")[0]
        for one in machines.machines
    )


def statuses(machines: Machines) -> list[dict[str, Any]]:
    """The status of every member, as etcd reports it."""
    return [one["Status"] for one in json.loads(machines.run("m1", STATUS))]


def assert_complete(machines: Machines, version: str) -> None:
    """Checks that all members run this version, that their data have its format, and that no downgrade is active."""
    assert versions(machines) == [version] * 3
    members = statuses(machines)
    assert len(members) == 3
    assert {one["storageVersion"] for one in members} == {f"{version.rpartition('.')[0]}.0"}
    assert not [one for one in members if one["downgradeInfo"]]


def refuse_to_skip_a_minor_version(machines: Machines, cluster: Stack) -> None:
    set_release(cluster, LAST)
    assert "Change to the latest release of 3.6, then run 'pulumi up --stack " in refusal(cluster)
    assert versions(machines) == [FIRST] * 3


def pause_an_upgrade_after_the_first_member(machines: Machines, cluster: Stack) -> None:
    set_release(cluster, VERSION)
    cluster.configure({"pause_after": 1})
    assert "wait until pause_after is increased or removed" in apply_plan(cluster)
    assert versions(machines) == [FIRST, FIRST, VERSION]
    output = cluster.up()
    assert "ladder is paused: " in output
    assert len(cluster.output("waiting")) == 2
    assert versions(machines) == [FIRST, FIRST, VERSION]


def undo_the_paused_upgrade_without_a_downgrade(machines: Machines, cluster: Stack) -> None:
    set_release(cluster, FIRST)
    assert apply_plan(cluster).count("restart m") == 1
    assert versions(machines) == [FIRST] * 3
    assert cluster.output("waiting") == []


def upgrade_to_3_6_after_a_snapshot(machines: Machines, cluster: Stack) -> None:
    set_release(cluster, VERSION)
    cluster.configure({"pause_after": 0})
    assert "with etcd 3.6 after a snapshot, then " in apply_plan(cluster)
    kept = "ls /opt/etcd/snapshots/before-etcd-3.6.db"
    assert not all(machines.attempt(one["name"], kept).returncode for one in machines.machines)
    assert_complete(machines, VERSION)


def refuse_to_undo_the_finished_upgrade(cluster: Stack) -> None:
    set_release(cluster, FIRST)
    assert "etcd-cluster:release.downgrade 3.5" in refusal(cluster)


def upgrade_to_3_7_without_reading_log_entries_of_3_5(machines: Machines, cluster: Stack) -> None:
    set_release(cluster, LAST)
    assert "with etcd 3.7 after a snapshot, then " in apply_plan(cluster)
    assert_complete(machines, LAST)
    assert "panic" not in machines.run("m1", "journalctl -u etcd -b --no-pager -o cat")


def cancel_a_killed_downgrade(machines: Machines, cluster: Stack) -> None:
    set_release(cluster, VERSION)
    assert "etcd-cluster:release.downgrade 3.6" in refusal(cluster)
    set_release(cluster, VERSION, downgrade="3.6")
    kill_up_at(cluster, "s  restart m")  # the downgrade of etcd is active at this time
    set_release(cluster, LAST)
    assert "s  cancel the downgrade to etcd 3.6 (" in cluster.up()
    assert_complete(machines, LAST)


def finish_a_killed_downgrade_with_the_same_member_ids(machines: Machines, cluster: Stack) -> None:
    before = [one["header"]["member_id"] for one in statuses(machines)]
    set_release(cluster, VERSION, downgrade="3.6")
    planned = plan(cluster.pulumi("preview"))
    assert planned.startswith("save a snapshot and downgrade all data to etcd 3.6, then restart m")
    assert plan(kill_up_at(cluster, "s  restart m", times=2)).startswith("save a snapshot and downgrade ")
    cluster.up()
    assert_complete(machines, VERSION)
    assert sorted(one["header"]["member_id"] for one in statuses(machines)) == sorted(before)


def test_an_upgrade_pauses_and_goes_on_and_only_a_downgrade_undoes_it(machines: Machines, tmp_path: Path) -> None:
    with cluster_with_clients(machines, tmp_path, FIRST) as cluster:
        pause_an_upgrade_after_the_first_member(machines, cluster)
        cluster.configure({"pause_after": 0})
        assert apply_plan(cluster).count("restart m") == 2
        assert_complete(machines, VERSION)
        refuse_to_undo_the_finished_upgrade(cluster)
        set_release(cluster, FIRST, downgrade="3.5")
        assert "s  save a snapshot and downgrade all data to etcd 3.5" in cluster.up()
        assert (versions(machines), voters(machines)) == ([FIRST] * 3, ["m1", "m2", "m3"])


def test_a_cluster_is_upgraded_twice_and_downgraded(machines: Machines, tmp_path: Path) -> None:
    with cluster_with_clients(machines, tmp_path, FIRST) as cluster:
        refuse_to_skip_a_minor_version(machines, cluster)
        pause_an_upgrade_after_the_first_member(machines, cluster)
        undo_the_paused_upgrade_without_a_downgrade(machines, cluster)
        upgrade_to_3_6_after_a_snapshot(machines, cluster)
        refuse_to_undo_the_finished_upgrade(cluster)
        upgrade_to_3_7_without_reading_log_entries_of_3_5(machines, cluster)
        finish_a_killed_downgrade_with_the_same_member_ids(machines, cluster)


def test_a_killed_downgrade_is_cancelled_if_the_later_release_is_configured_again(
    machines: Machines, tmp_path: Path
) -> None:
    with cluster_with_clients(machines, tmp_path, VERSION) as cluster:
        upgrade_to_3_7_without_reading_log_entries_of_3_5(machines, cluster)
        cancel_a_killed_downgrade(machines, cluster)
        finish_a_killed_downgrade_with_the_same_member_ids(machines, cluster)


def waiting_member(machines: Machines, version: str) -> str:
    """A member that has not restarted with this version."""
    return next(one for one in ("m3", "m2", "m1") if version not in machines.run(one, "readlink /opt/etcd/current/bin"))


def fail_moves_of_the_leadership(program: Path) -> None:
    """A kill could come after the move, and a leader with etcd 3.5 ends the downgrade within seconds."""
    script = program / "etcd_cluster/operations/ssh/scripts/etcdctl.sh"
    fault = '[[ "$ARGUMENTS" != move-leader* ]] || { echo the leader stays >&2; exit 1; }\n'
    script.write_text(script.read_text().replace("\nlock\n", f"\nlock\n{fault}"))


def lose_a_member_that_waits_for_its_restart(machines: Machines, version: str) -> None:
    machines.run(waiting_member(machines, version), "systemctl stop etcd && rm -r /opt/etcd/data/member")


def test_a_member_that_loses_its_data_in_a_downgrade_joins_again(machines: Machines, tmp_path: Path) -> None:
    with cluster_with_clients(machines, tmp_path, LAST) as cluster:
        set_release(cluster, VERSION, downgrade="3.6")
        cluster.configure({"pause_after": 1})
        cluster.up()
        lose_a_member_that_waits_for_its_restart(machines, VERSION)
        cluster.configure({"pause_after": 0})
        assert "s  cancel the downgrade to etcd 3.6 (no member can join" in cluster.up()
        assert_complete(machines, VERSION)

        set_release(cluster, FIRST, downgrade="3.5")
        kill_up_at(cluster, "s  move ")  # only the leader has not restarted
        lose_a_member_that_waits_for_its_restart(machines, FIRST)
        assert "s  cancel the downgrade" not in cluster.up(), "no member that is left reports it"
        assert (versions(machines), voters(machines)) == ([FIRST] * 3, ["m1", "m2", "m3"])


@pytest.mark.usefixtures("the_lab")
def test_a_learner_that_0_3_0_has_added_in_a_downgrade_becomes_a_voter(
    tmp_path_factory: pytest.TempPathFactory,
) -> None:
    lab("release", FIRST)
    with made("ladder", 4) as machines:
        stack = Stack("ladder", tmp_path_factory.mktemp("ladder"), machines.config("ladder", allow=["even_size"]))
        stack.program = checkout(tmp_path_factory.mktemp("third"), V0_3_0)
        stack.secret("ssh.private_key", machines.key)
        set_members(stack, machines, {name: {} for name in ("m1", "m2", "m3")})
        stack.up()
        set_release(stack, FIRST, downgrade="3.5")
        fail_moves_of_the_leadership(stack.program)
        assert "the leader stays" in stack.failed_up()  # only the leader has not restarted
        stack.configure({"members": machines.config("ladder")["members"]})
        assert "m4 cannot be promoted" in stack.failed_up()
        lose_a_member_that_waits_for_its_restart(machines, FIRST)

        stack.program = PROJECT
        assert "s  cancel the downgrade" not in stack.up(), "no member that is left reports it"
        assert (versions(machines), voters(machines)) == ([FIRST] * 4, ["m1", "m2", "m3", "m4"])
        stack.forget()
