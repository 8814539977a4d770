"""The output of `status`, `plan`, `logs` and `pulumi preview` for a running cluster."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.components.engine.stack_state import UNKNOWN
from tests.engine.conftest import Machines, lab
from tests.engine.members import plan
from tests.engine.stack import Stack, start_program, wait_for_end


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


def members(stack: Stack) -> dict[str, dict[str, Any]]:
    status = json.loads(stack.attempt_operation("status", "--json").stdout)
    return {member["name"]: member for member in status["members"]}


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


@pytest.mark.soak
def test_status_shows_a_stopped_member_and_the_plan(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd")
    done = cluster.attempt_operation("status")
    assert done.returncode == 4
    assert "2 of 3 members healthy" in done.stdout
    assert max(map(len, done.stdout.splitlines())) <= 100
    assert "plan: start m2 (not running)" in done.stdout
    assert "start m2" in cluster.attempt_operation("plan").stdout
    logs = cluster.attempt_operation("logs", "m2", "--lines", "5")
    assert len(logs.stdout.splitlines()) == 5
    assert "etcd" in logs.stdout
    cluster.operation("converge")
    cluster.operation("status")


@pytest.mark.soak
def test_status_names_every_file_that_was_changed_on_a_host(cluster: Stack, machines: Machines) -> None:
    changed = [
        machines.run("m3", f"realpath {file}").strip()
        for file in (
            "/opt/etcd/cfg/etcd.yml",
            "/opt/etcd/current/settings/guard",
            "/opt/etcd/current/bin/etcdutl",
            "/opt/etcd/ssl/peer-ca.crt",
            "/etc/systemd/system/etcd.service",
        )
    ]
    machines.run("m3", f"tar -cPf /root/before.tar {' '.join(changed)}")
    machines.run("m3", f"for file in {' '.join(changed)}; do echo '# mine' >>$file; done; rm {changed[-2]}")
    machines.run("m3", "echo '# mine' >/etc/systemd/system/etcd.service.d/mine.conf")
    done = cluster.attempt_operation("status")
    machines.run("m3", "tar -xPf /root/before.tar; rm /etc/systemd/system/etcd.service.d/mine.conf")
    assert done.returncode == 4
    printed = " ".join(done.stdout.split())
    named = re.findall(
        r"/[^ ,]*[^ ,.]", re.search(r"m3: these files were changed on the host:((?: /\S+)+)", printed)[1]
    )
    assert sorted(named) == sorted([*changed, "/etc/systemd/system/etcd.service.d/mine.conf"])
    cluster.operation("status")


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


@pytest.mark.soak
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
