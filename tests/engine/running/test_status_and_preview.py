"""The output of `status`, `plan`, `logs` and `pulumi preview` for a running cluster."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.components.engine.stack_state import UNKNOWN
from tests.engine.conftest import Machines, lab
from tests.engine.helpers.findings import status
from tests.engine.helpers.members import plan
from tests.engine.helpers.stack import Stack, start_program, wait_for_end


def members(stack: Stack) -> dict[str, dict[str, Any]]:
    printed = json.loads(stack.attempt_operation("status", "--json").stdout)
    return {member["name"]: member for member in printed["members"]}


def test_status_shows_the_state_of_each_healthy_member(cluster: Stack) -> None:
    done = cluster.operation("status")
    assert "3 of 3 members healthy" in done.stdout
    assert "plan: nothing to change" in done.stdout
    assert max(map(len, done.stdout.splitlines())) <= 100
    assert "PRIVATE KEY" not in done.stdout + done.stderr
    by_name = members(cluster)
    assert [member["leader"] for member in by_name.values()].count(True) == 1
    for member in by_name.values():
        assert (member["health"], member["version"], member["unit"]) == ("healthy", "3.6.18", "active/running")
        assert member["revision"] == member["running"] == member["wanted"]
        assert not member["changed"]
        assert member["lag"] < 100
        assert 0 < member["db_size"] < member["quota"]
        assert 0 < member["uptime"] < 3600
        assert {"server", "peer"} <= set(member["certificates"])


def test_python_m_operations_works_in_a_checkout(cluster: Stack) -> None:
    assert "3 of 3 members healthy" in lab("run", "python", "-m", "operations", "status", "--stack", cluster.name)


def test_compact_removes_previous_values_and_can_run_twice(cluster: Stack, machines: Machines) -> None:
    written = machines.run("m1", "etcdctl put compacted previous -w fields; etcdctl put compacted current")
    revision = written.partition('"Revision" : ')[2].split()[0]
    for _ in range(2):
        assert "is compacted" in machines.run("m1", "/opt/etcd/check/compact")
    assert machines.run("m1", "etcdctl get compacted --print-value-only").strip() == "current"
    previous = machines.attempt("m1", f"etcdctl get compacted --rev {revision}")
    assert "required revision has been compacted" in previous.stderr
    cluster.operation("status")


def test_an_unknown_member_or_stack_is_reported_without_a_traceback(cluster: Stack) -> None:
    no_member = cluster.attempt_operation("logs", "m7")
    assert no_member.returncode == 2
    assert "Use one of these names: m1, m2, m3" in no_member.stderr
    no_stack = wait_for_end(start_program("status", "--stack", "nowhere"))
    assert no_stack.returncode == 1
    assert "the stack nowhere cannot be read" in no_stack.stderr
    assert "Traceback" not in no_member.stderr + no_stack.stderr


def test_preview_reports_a_healthy_unchanged_cluster(cluster: Stack) -> None:
    output = cluster.pulumi("preview", "--expect-no-changes")
    assert "running: 3 of 3 members healthy, leader m" in output
    assert plan(output) == "nothing to change"


def test_a_preview_as_markdown_has_the_warnings_and_names_a_mistyped_key(cluster: Stack) -> None:
    cluster.configure({"allow": []})
    previewed = cluster.operation("preview", "--markdown")
    cluster.configure({"allow": ["no_backups"]})
    assert "no_backups" in previewed.stdout.partition("**Warnings**")[2]
    cluster.set_key("settings.qouta", "1GiB")
    failed = cluster.attempt_operation("preview", "--markdown")
    cluster.pulumi("config", "rm", "--path", "etcd-cluster:settings.qouta")
    assert failed.returncode == 1
    assert "settings.qouta" in failed.stdout.partition("**The preview has failed**")[2]


def unknown_values(saved_plan: str) -> set[str]:
    """The names of the inputs and outputs that change to a value that the plan does not know."""
    goals = [one.get("goal", {}) for one in json.loads(Path(saved_plan).read_text())["resourcePlans"].values()]
    changes = [goal.get(kind, {}).get("updates", {}) for goal in goals for kind in ("inputDiff", "outputDiff")]
    unknown = {name for change in changes for name, value in change.items() if value == UNKNOWN}
    assert "cluster_id" in unknown
    return unknown


@pytest.mark.soak
def test_preview_and_up_print_the_same_plan_and_up_follows_a_saved_one(cluster: Stack, tmp_path: Path) -> None:
    cluster.set_key("settings.heartbeat_interval", "140ms")
    saved = str(tmp_path / "plan.json")
    output = cluster.pulumi("preview", "--save-plan", saved)
    assert plan(output).count("restart m") == 3
    assert plan(output).endswith("; one member restarts at a time, and the cluster keeps its quorum (2 of 3)")
    assert "keeps its quorum (2 of 3)\n\nResources:" in output
    assert unknown_values(saved).isdisjoint({"stdin", "admin_key", "operator_key"}), "Pulumi 3.279 would refuse them"
    assert plan(cluster.pulumi("up", "--yes", "--skip-preview", "--plan", saved)) == plan(output)
    assert status(cluster) == (0, {}), "a rolling restart leaves no finding"


@pytest.mark.soak
def test_a_terminal_of_100_columns_shows_each_step(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd")
    screens = cluster.in_terminal("up --yes --skip-preview")
    assert '"Done: start m2' in screens.rpartition("what_was_done")[2]
    assert re.search(r"etcd:cluster:Step +start m2 +done", screens), screens


@pytest.mark.soak
def test_preview_without_a_probe_prints_no_state_of_the_cluster(cluster: Stack) -> None:
    cluster.set_key("probe", "false")
    assert "members healthy" not in cluster.pulumi("preview")
    cluster.pulumi("config", "rm", "--path", "etcd-cluster:probe")


@pytest.mark.soak
def test_the_name_of_a_cluster_cannot_change(cluster: Stack) -> None:
    cluster.configure({"name": "other"})
    failed = cluster.run("preview")
    cluster.configure({"name": "running"})
    assert failed.code != 0
    assert "name: 'other' is not the name of this stack's cluster, 'running'" in failed.text


@pytest.mark.soak
def test_the_client_port_of_a_cluster_cannot_change(cluster: Stack) -> None:
    cluster.set_key("ports.client", "2479")
    failed = cluster.attempt_operation("preview", "--json")
    cluster.pulumi("config", "rm", "--path", "etcd-cluster:ports")
    assert failed.returncode == 3
    [review] = json.loads(failed.stdout)["clusters"]
    assert "ports.client" in [row["key"] for row in review["changes"]]
    assert review["refusal"].startswith("ports.client cannot change in a running cluster")
    assert "members healthy" not in failed.stdout
