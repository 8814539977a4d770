"""Adds, replaces and removes members while clients write, with each example in examples/members."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.members import (
    etcdctl,
    example,
    finished_steps,
    fresh,
    leader,
    named,
    planned_steps,
    processes,
    serials,
    set_members,
    voters,
)
from tests.engine.helpers.stack import PROJECT, Stack
from tests.engine.helpers.writes import Report, writing

JOINS = (
    ("add", "as a learner"),
    ("start", "as a learner"),
    ("promote", "to a voter"),
    ("wait until", "is healthy"),
)
ALWAYS = "YWx3YXlz"  # "always", as etcdctl prints it


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Five new machines for each test, which uses some of them as members."""
    with made("members", 5) as those:
        yield those


@pytest.fixture
def cluster(machines: Machines, tmp_path: Path) -> Iterator[Stack]:
    """A cluster of one member."""
    stack = Stack("members", tmp_path, machines.config("test"))
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named("m1"))
    stack.up()
    etcdctl(machines, "m1", "put kept always")
    yield stack
    stack.remove()


def up_during_writes(stack: Stack, what: str) -> str:
    """The output of a `pulumi up` while clients write to every member. No acknowledged write may be lost."""
    with writing(stack, rate=20) as writer:
        output = stack.up()
        report = writer.finish()
    _print_report(what, report)
    assert report.everyone.acknowledged > 100
    return output


def stopped_first(machines: Machines, *names: str) -> bool:
    """Whether these members stopped before they were removed. A running member logs its removal."""
    return not any("permanently removed" in machines.run(name, "journalctl -u etcd --no-pager") for name in names)


def _print_report(what: str, report: Report) -> None:
    gaps = {name: f"{client.longest_gap:.2f}" for name, client in sorted(report.pinned.items())}
    print(f"{what}: {report.everyone}, {report.seconds:.0f} s, gaps pinned {gaps}")  # noqa: T201  the effect on clients


def _check_outputs(stack: Stack, machines: Machines, *names: str) -> None:
    """Checks that all outputs name exactly these members."""
    outputs = stack.outputs()
    endpoints = [f"https://{one['address']}:2379" for one in machines.machines if one["name"] in names]
    assert sorted(outputs["members"]) == sorted(names)
    assert outputs["endpoints"] == endpoints
    assert f"--etcd-servers={','.join(endpoints)}" in outputs["kubeadm_external_etcd"]
    assert f"--endpoints={','.join(endpoints)}" in outputs["etcdctl"]
    assert {name.split("-")[0] for name in outputs["certificates"] if name.startswith("m")} == set(names)


def grow_to_three_without_a_restart_of_the_first_member(cluster: Stack, machines: Machines) -> None:
    before, issued = processes(machines, "m1"), serials(machines, "m1")
    set_members(cluster, machines, example("three"))
    up_during_writes(cluster, "1 -> 3")
    assert voters(machines) == ["m1", "m2", "m3"]
    assert processes(machines, "m1") == before
    assert serials(machines, "m1") == issued
    assert etcdctl(machines, "m3", "get kept")["kvs"][0]["value"] == ALWAYS
    cluster.pulumi("preview", "--expect-no-changes")


def add_two_members_one_at_a_time(cluster: Stack, machines: Machines) -> None:
    before, issued = processes(machines, "m1", "m2", "m3"), serials(machines, "m1", "m2", "m3")
    set_members(cluster, machines, example("add"))
    plan = planned_steps(cluster)
    output = up_during_writes(cluster, "3 -> 5")
    assert finished_steps(output) == plan
    assert [step.split(" (")[0] for step in plan] == [
        f"{step[0]} {name} {step[1]}" for name in ("m4", "m5") for step in JOINS
    ]
    assert voters(machines) == ["m1", "m2", "m3", "m4", "m5"]
    assert processes(machines, "m1", "m2", "m3") == before
    assert serials(machines, "m1", "m2", "m3") == issued
    _check_outputs(cluster, machines, "m1", "m2", "m3", "m4", "m5")


def remove_two_members_one_at_a_time(cluster: Stack, machines: Machines) -> None:
    issued = serials(machines, "m1", "m2", "m3")
    set_members(cluster, machines, example("remove"))
    plan = planned_steps(cluster)
    output = up_during_writes(cluster, "5 -> 3")
    assert finished_steps(output) == plan
    assert [step.split(" (")[0] for step in plan] == ["remove m4", "remove m5"]
    assert voters(machines) == ["m1", "m2", "m3"]
    assert serials(machines, "m1", "m2", "m3") == issued
    assert stopped_first(machines, "m4", "m5")
    for name in ("m4", "m5"):
        assert machines.attempt(name, "systemctl is-active etcd").stdout.strip() != "active"
        assert machines.run(name, "ls /opt/etcd/data").startswith("left-")
    _check_outputs(cluster, machines, "m1", "m2", "m3")


def replace_the_member_on_a_lost_machine(cluster: Stack, machines: Machines) -> None:
    lab("machines", "kill", "--set", machines.name, "m3")
    set_members(cluster, machines, example("replace-lost-host"))
    plan = planned_steps(cluster)
    output = up_during_writes(cluster, "m4 replaces the lost m3")
    assert finished_steps(output) == plan
    assert [step.split(" (")[0] for step in plan][:2] == ["remove m3", "add m4 as a learner"]
    for command in ("membership", "shutdown", "vacate"):
        assert re.search(rf"-{command} delet.* m3: trying the host again", output), "it waits for the host once more"
    assert "this host, which still has the keys of m3" in output
    assert voters(machines) == ["m1", "m2", "m4"]
    lab("machines", "start", "--set", machines.name, "m3")
    assert voters(machines) == ["m1", "m2", "m4"]
    _check_outputs(cluster, machines, "m1", "m2", "m4")


def replace_the_member_on_a_reinstalled_host(cluster: Stack, machines: Machines) -> None:
    lab("machines", "wipe", "--set", machines.name, "m2", "--new-host-key")
    before, issued = processes(machines, "m1", "m4"), serials(machines, "m1", "m4")
    set_members(cluster, fresh(machines), example("reinstalled-host"))
    [remove, *plan] = planned_steps(cluster)
    assert remove == "remove m2 (its data is missing)"
    output = up_during_writes(cluster, "m2 is reinstalled")
    assert finished_steps(output) == [remove, *plan]
    assert "systemctl disable" not in output, "this advice would stop the new member"
    assert voters(machines) == ["m1", "m2", "m4"]
    assert processes(machines, "m1", "m4") == before
    assert serials(machines, "m1", "m4") == issued


def rebuild_two_members_one_at_a_time(cluster: Stack, machines: Machines) -> None:
    before = processes(machines, "m4")
    members = example("rebuild")
    set_members(cluster, fresh(machines), members | {"m2": members["m2"] | {"rebuild": 1}})
    plan = planned_steps(cluster)
    assert plan[::5] == [f"remove {name} (its `rebuild` has changed)" for name in ("m1", "m2")]
    assert finished_steps(up_during_writes(cluster, "m1 and m2 are rebuilt")) == plan
    assert voters(machines) == ["m1", "m2", "m4"]
    assert stopped_first(machines, "m1", "m2")
    assert processes(machines, "m4") == before
    for name in ("m1", "m2"):
        assert etcdctl(machines, name, "get kept")["kvs"][0]["value"] == ALWAYS
        assert "left-" in machines.run(name, "ls /opt/etcd/data")
    assert planned_steps(cluster) == ["nothing to change"]


def undo_a_failed_rename(cluster: Stack, machines: Machines) -> None:
    before, kept = processes(machines, "m1", "m2", "m4"), cluster.file.read_text()
    cluster.file.write_text(kept.replace(" m2:", " x2:"))
    assert cluster.run("up", "--yes", "--skip-preview").code != 0
    cluster.file.write_text(kept)
    cluster.up()
    assert voters(machines) == ["m1", "m2", "m4"]
    assert processes(machines, "m1", "m2", "m4") == before


def refuse_a_configuration_without_a_current_member(cluster: Stack, machines: Machines) -> None:
    set_members(cluster, machines, named("m5"))
    for command in (("preview",), ("up", "--yes", "--skip-preview")):
        refused = cluster.run(*command)
        assert refused.code != 0
        assert "No new, empty cluster is bootstrapped instead" in refused.text
        assert voters(machines) == ["m1", "m2", "m4"]


def remove_a_member_of_a_renamed_stack_and_destroy_it(cluster: Stack, machines: Machines) -> None:
    name = cluster.name
    rename(cluster, f"{name}-renamed")
    set_members(cluster, fresh(machines), {"m1": {"rebuild": 1}, "m2": {"rebuild": 1}})
    cluster.configure({"allow": ["even_size"]})
    cluster.up()
    assert voters(machines) == ["m1", "m2"]
    assert (PROJECT / ".clients" / cluster.name / "admin/client.key").exists()
    assert not (PROJECT / ".clients" / name).exists()
    rename(cluster, name)
    cluster.pulumi("destroy", "--yes", "--skip-preview")
    assert machines.run("m1", "ls /opt/etcd") == "data\n"
    assert not list(PROJECT.glob(f".clients/{name}-renamed"))


def rename(stack: Stack, name: str) -> None:
    previous, stack.name = stack.name, name
    stack.run("stack", "rm", "--force", "--yes", "--preserve-config")  # a killed test run may have left it
    stack.pulumi("stack", "rename", "--stack", previous, name)


def replace_the_running_leader(cluster: Stack, machines: Machines) -> None:
    previous = leader(machines)
    staying = sorted({"m1", "m2", "m3"} - {previous})
    before = processes(machines, *staying)
    set_members(cluster, machines, named(*staying, "m4"))
    output = up_during_writes(cluster, f"m4 replaces the leader {previous}")
    assert re.search(rf"s  promote m4 .*s  remove {previous}", output, re.DOTALL), (
        "m4 must vote before the leader leaves"
    )
    assert voters(machines, "m4") == [*staying, "m4"]
    assert processes(machines, *staying) == before
    assert stopped_first(machines, previous)
    assert etcdctl(machines, "m4", "get kept")["kvs"][0]["value"] == ALWAYS
    _check_outputs(cluster, machines, *staying, "m4")
    cluster.pulumi("preview", "--expect-no-changes")


@pytest.mark.soak
def test_members_are_added_and_replaced_as_in_the_preview(cluster: Stack, machines: Machines) -> None:
    grow_to_three_without_a_restart_of_the_first_member(cluster, machines)
    replace_the_member_on_a_lost_machine(cluster, machines)


@pytest.mark.soak
def test_members_are_rebuilt_and_removed_also_after_a_rename(cluster: Stack, machines: Machines) -> None:
    grow_to_three_without_a_restart_of_the_first_member(cluster, machines)
    replace_the_member_on_a_lost_machine(cluster, machines)
    replace_the_member_on_a_reinstalled_host(cluster, machines)
    rebuild_two_members_one_at_a_time(cluster, machines)
    undo_a_failed_rename(cluster, machines)
    refuse_a_configuration_without_a_current_member(cluster, machines)
    remove_a_member_of_a_renamed_stack_and_destroy_it(cluster, machines)


@pytest.mark.soak
def test_two_members_join_and_leave_as_in_the_preview_and_one_joins_again(cluster: Stack, machines: Machines) -> None:
    grow_to_three_without_a_restart_of_the_first_member(cluster, machines)
    add_two_members_one_at_a_time(cluster, machines)
    remove_two_members_one_at_a_time(cluster, machines)
    replace_the_member_on_a_lost_machine(cluster, machines)


@pytest.mark.soak
def test_a_new_member_replaces_the_running_leader_in_one_up(cluster: Stack, machines: Machines) -> None:
    grow_to_three_without_a_restart_of_the_first_member(cluster, machines)
    replace_the_running_leader(cluster, machines)
