"""The output of `pulumi preview` for a running cluster."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.components.engine.stack_state import UNKNOWN
from tests.engine.conftest import Machines, lab
from tests.engine.members import plan
from tests.engine.stack import Stack


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """One cluster for all tests of this module."""
    config = machines.config("verdict", settings={"quota": "20MiB"})
    stack = Stack("verdict", tmp_path_factory.mktemp("verdict"), config)
    stack.secret("ssh.private_key", machines.key)
    first = stack.pulumi("preview")
    assert "verdict: no cluster yet" in first
    assert "plan: bootstrap a new cluster on m1, m2, m3" in first
    assert "      then record m1, m2, m3 after a health check\n\nResources:" in first
    messages, _, outputs = stack.up().rpartition("\nResources:")[0].partition("\nOutputs:")
    assert "The cluster verdict has the members m1, m2, m3\n" in messages.partition("\nDiagnostics:")[2]
    assert "Check it: etcd-cluster status --stack verdict" in "".join(outputs.splitlines()[-11:])
    assert "Now: 3 of 3 members healthy" in "".join(outputs.splitlines()[-3:])
    yield stack
    stack.forget()


def test_preview_reports_a_healthy_unchanged_cluster(cluster: Stack) -> None:
    output = cluster.pulumi("preview", "--expect-no-changes")
    assert "verdict: 3 of 3 members healthy, leader m" in output
    assert plan(output) == "nothing to change"


def test_a_preview_as_markdown_has_the_warnings_and_names_a_mistyped_key(cluster: Stack) -> None:
    assert "no_backups" in cluster.operation("preview", "--markdown").stdout.partition("**Warnings**")[2]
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


def test_preview_and_up_print_the_same_plan_and_up_follows_a_saved_one(cluster: Stack, tmp_path: Path) -> None:
    cluster.set_key("settings.heartbeat_interval", "150ms")
    saved = str(tmp_path / "plan.json")
    output = cluster.pulumi("preview", "--save-plan", saved)
    assert plan(output).count("restart m") == 3
    assert plan(output).endswith("; one member restarts at a time, and the cluster keeps its quorum (2 of 3)")
    assert "keeps its quorum (2 of 3)\n\nResources:" in output
    assert unknown_values(saved).isdisjoint({"stdin", "admin_key", "operator_key"}), "Pulumi 3.279 would refuse them"
    assert plan(cluster.pulumi("up", "--yes", "--skip-preview", "--plan", saved)) == plan(output)


def test_a_terminal_of_100_columns_shows_each_step(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd")
    screens = cluster.in_terminal("up --yes --skip-preview")
    assert '"Done: start m2' in screens.rpartition("what_was_done")[2]
    assert re.search(r"etcd:cluster:Step +start m2 ", screens), screens


def test_preview_without_a_probe_prints_no_state_of_the_cluster(cluster: Stack) -> None:
    cluster.set_key("probe", "false")
    assert "members healthy" not in cluster.pulumi("preview")
    cluster.pulumi("config", "rm", "--path", "etcd-cluster:probe")


@pytest.mark.soak
def test_a_larger_quota_repairs_a_full_database(cluster: Stack, machines: Machines) -> None:
    put = "head -c 1000000 /dev/zero | tr '\\0' x | etcdctl put filling-$n"
    full = machines.run("m1", f"for n in $(seq 25); do {put} 2>&1 || break; done; /opt/etcd/check/alarms || true")
    assert "alarm:NOSPACE" in full
    cluster.set_key("settings.heartbeat_interval", "180ms")
    failed = cluster.run("preview")
    assert failed.code != 0
    assert "Raise `settings.quota`" in failed.text
    cluster.set_key("settings.quota", "200MiB")
    planned = plan(cluster.pulumi("preview"))
    assert planned.count("restart m") == 3
    cluster.up()
    assert "no alarm" in machines.run("m1", "etcdctl put filling-1 less; /opt/etcd/check/alarms")


def test_the_name_of_a_cluster_cannot_change(cluster: Stack) -> None:
    cluster.configure({"name": "other"})
    failed = cluster.run("preview")
    cluster.configure({"name": "verdict"})
    assert failed.code != 0
    assert "name: 'other' is not the name of this stack's cluster, 'verdict'" in failed.text


def test_the_client_port_of_a_cluster_cannot_change(cluster: Stack) -> None:
    cluster.set_key("ports.client", "2479")
    failed = cluster.attempt_operation("preview", "--json")
    cluster.pulumi("config", "rm", "--path", "etcd-cluster:ports")
    assert failed.returncode == 3
    [review] = json.loads(failed.stdout)["clusters"]
    assert "ports.client" in [row["key"] for row in review["changes"]]
    assert review["refusal"].startswith("ports.client cannot change in a running cluster")
    assert "members healthy" not in failed.stdout


def test_preview_warns_of_an_unreachable_host_and_prints_no_plan(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "200ms")
    lab("machines", "kill", "m3", "--set", machines.name)
    output = cluster.pulumi("preview")
    lab("machines", "start", "m3", "--set", machines.name)
    assert "warning: verdict: 2 of 3 members healthy" in output
    assert "no plan, because not every host answers: m3: " in output
    assert "plan: " not in output


def refuse_a_change_without_quorum(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "200ms")
    for member in ("m1", "m2"):
        machines.run(member, "systemctl stop etcd")
    failed = cluster.run("preview")
    assert failed.code != 0
    assert "only 0 of 3 members are healthy, which is less than a quorum, so nothing is changed" in failed.text
    assert "Traceback" not in failed.text
    before = machines.run("m3", "readlink /opt/etcd/current")
    failed_up = cluster.run("up", "--yes")
    assert failed_up.code != 0
    assert "which is less than a quorum, so nothing is changed" in failed_up.text
    assert machines.run("m3", "readlink /opt/etcd/current") == before


def refuse_to_bootstrap_a_lost_cluster_again(cluster: Stack, machines: Machines) -> None:
    for machine in machines.machines:
        machines.run(machine["name"], "systemctl stop etcd; rm -rf /opt/etcd/data/member /opt/etcd/identity.json")
    failed = cluster.run("preview")
    assert failed.code != 0
    assert "refused: " in failed.text
    assert cluster.output("cluster_id") in failed.text


@pytest.mark.soak
def test_a_cluster_without_quorum_or_without_data_is_not_changed(cluster: Stack, machines: Machines) -> None:
    refuse_a_change_without_quorum(cluster, machines)
    refuse_to_bootstrap_a_lost_cluster_again(cluster, machines)
