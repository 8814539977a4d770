"""Nothing is green while backups are missing: not `status`, not the recovery page, and not Prometheus."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers import findings, packages, prometheus
from tests.engine.helpers.members import wait_until
from tests.engine.helpers.screens import paste, status
from tests.engine.helpers.sftp_store import CREATE_USER, STORE
from tests.engine.helpers.stack import PROJECT, Stack

pytestmark = pytest.mark.soak

MEMBERS = ("m1", "m2", "m3")
PAGES = PROJECT / ".recovery/missed"
WATCHED = {"down", "EtcdNoTargets", "EtcdNoQuorum", "EtcdMemberDown", "EtcdMetricsMissing", "EtcdBackupLate"}


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    lab("restic", "14")
    with made("missed", 4) as those:
        those.run(STORE, CREATE_USER)
        yield those


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    *members, store = machines.machines
    config = replace(machines, machines=tuple(members)).config(
        "test",
        allow=["no_backups"],
        limits={"connect": "10s"},
        settings={"metrics_listen": "member"},
        metrics_networks=[f"{store['address']}/32"],
        metrics_textfile="/var/lib/prometheus/node-exporter",
    )
    stack = Stack("missed", tmp_path_factory.mktemp("missed"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def set_backup(stack: Stack, machines: Machines, path: str = "/home/keeper/etcd", **more: Any) -> None:
    store = machines.machines[-1]
    backup = {
        "store": f"sftp:keeper@{store['address']}:{path}",
        "host_key": store["host_key"],
        "restic": {"archive": ".cache/restic-14/restic.deb"},
    }
    stack.configure({"backup": backup | more, "allow": []})
    stack.secret("backup.credentials", machines.run(STORE, "cat /root/keeper"))


def has_missed(stack: Stack, name: str) -> bool:
    return ("missed_change", name) in findings.status(stack)[1]


def wait_for_member(machines: Machines, name: str) -> None:
    wait_until("the member is back", lambda: machines.attempt(name, "etcdctl endpoint health").returncode == 0)


@pytest.mark.parametrize(("name", "edit"), [("m1", {}), ("m3", {"keep": {"last": 7}})], ids=["added", "edited"])
def test_a_host_that_was_off_is_a_finding_until_a_run_has_reached_it(
    cluster: Stack, machines: Machines, name: str, edit: dict[str, Any]
) -> None:
    lab("machines", "kill", "--set", machines.name, name)
    try:
        set_backup(cluster, machines, **edit)
        cluster.up()
        cluster.operation("backup")
    finally:
        lab("machines", "start", "--set", machines.name, name)
    wait_for_member(machines, name)
    assert has_missed(cluster, name)
    paste(cluster, status(cluster))
    cluster.operation("status")
    cluster.pulumi("preview", "--expect-no-changes")


def test_a_host_from_before_an_edit_is_installed_again(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "cp -a /opt/etcd/installed.digest /root")
    set_backup(cluster, machines, keep={"last": 9})
    cluster.up()
    machines.run("m2", "cp -a /root/installed.digest /opt/etcd")
    assert has_missed(cluster, "m2")
    assert "m2: install again what its host has lost" in cluster.up()
    cluster.operation("status")


def test_the_recovery_page_changes_only_for_a_store_that_works(cluster: Stack, machines: Machines) -> None:
    set_backup(cluster, machines)
    cluster.up()
    before = {page.name: page.read_text() for page in PAGES.glob("*.md")}
    set_backup(cluster, machines, "/hmoe/keeper/etcd")
    assert "cannot be used" in cluster.failed_up()
    assert {page.name: page.read_text() for page in PAGES.glob("*.md")} == before
    set_backup(cluster, machines, "/home/keeper/second")
    cluster.up()
    assert "/home/keeper/second" in (PAGES / "recovery.md").read_text()
    assert before["recovery.md"] in [page.read_text() for page in PAGES.glob("recovery-*.md")]


def test_each_recipe_reports_missing_metrics_and_a_store_that_stops(
    cluster: Stack, machines: Machines, tmp_path: Path
) -> None:
    set_backup(cluster, machines, "/home/keeper/second", every="1m")
    cluster.up()
    machines.run(STORE, "systemctl mask prometheus.service")
    packages.install(machines, STORE, "prometheus curl")
    recipes = {9091: prometheus.plain_files, 9092: prometheus.operator_files}
    for port, files in recipes.items():
        (tmp_path / str(port)).mkdir()
        prometheus.start(machines, STORE, port, files(cluster, tmp_path / str(port)))

    def wait_for(*alerts: str) -> None:
        def do_only_these_fire() -> bool:
            return all(prometheus.firing(machines, STORE, port) & WATCHED == {*alerts} for port in recipes)

        wait_until(f"these alerts fire: {alerts}", do_only_these_fire, 360)

    wait_for("EtcdMetricsMissing")
    for name in MEMBERS:
        packages.install(machines, name, "prometheus-node-exporter")
    wait_for()
    machines.run(STORE, "rm /home/keeper/.ssh/authorized_keys")
    wait_for("EtcdBackupLate")
