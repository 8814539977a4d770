"""Faults from public bug reports. The member keeps working, or the printed advice leads to a healthy cluster."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.members import ETCDCTL
from tests.engine.helpers.screens import paste, shown, status
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

MEMBER = "/opt/etcd/data/member"
WRITE = f"for n in $(seq 120); do {ETCDCTL} put key$n value >/dev/null; done"
START = "systemctl start --no-block etcd; sleep 8"
VARIABLES = {
    "etcd-io/etcd#11111": "ETCD_NAME=other",
    "kelseyhightower/kubernetes-the-hard-way#102": "HTTPS_PROXY=http://127.0.0.1:9",
}
DAMAGE = {
    "etcd-io/etcd#5518": (f"truncate --size 0 {MEMBER}/snap/*.snap", False),
    "etcd-io/etcd#12237": (f"cp /root/earlier.db {MEMBER}/snap/db", True),
}
HEALTHY = "3 of 3 members healthy"
# The change, a pattern for what `status` says, and the repair of the cause that it names.
CHANGES_ON_HOSTS = {
    "etcd-io/etcd#3827": (
        "install -d -o etcd /opt/etcd/data/proxy",
        "(?i)both member and proxy directories exist",
        "rmdir /opt/etcd/data/proxy",
    ),
    "etcd-io/etcd#15136": ("chmod -R go+rX /opt/etcd/data", HEALTHY, ""),
    "etcd-io/etcd#3874": ('hosts=$(sed s/^127.0.0.1/27.0.0.1/ /etc/hosts) && echo "$hosts" >/etc/hosts', HEALTHY, ""),
    "etcd-io/etcd#3065": (f"truncate --size 9001 {MEMBER}/wal/*.wal", "is damaged", ""),
    "etcd-io/etcd#19601": (
        f"rm -f {MEMBER}/snap/*.snap && mv {MEMBER}/wal/*.wal {MEMBER}/wal/0000000000000005-0000000000ffffff.wal",
        "is damaged",
        "",
    ),
}


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    config = machines.config("reports", limits={"step": "40s"}, allow=["no_backups"], settings={"snapshot_count": 100})
    stack = Stack("reports", tmp_path_factory.mktemp("reports"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


@pytest.mark.parametrize("report", VARIABLES)
def test_a_variable_for_all_services_does_not_reach_etcd(report: str, cluster: Stack, machines: Machines) -> None:
    machines.run("m2", f"systemctl set-environment {VARIABLES[report]}; systemctl stop etcd; {START}")
    try:
        done = cluster.attempt_operation("status")
        assert "3 of 3 members healthy" in shown(done.stdout)
    finally:
        machines.run("m2", f"systemctl unset-environment {VARIABLES[report].partition('=')[0]}; systemctl restart etcd")


@pytest.mark.parametrize("report", DAMAGE)
def test_files_that_a_full_disk_or_a_power_loss_has_left(report: str, cluster: Stack, machines: Machines) -> None:
    damage, needs_rebuild = DAMAGE[report]
    machines.run("m2", f"systemctl stop etcd && cp {MEMBER}/snap/db /root/earlier.db && systemctl start etcd")
    machines.run("m1", WRITE)
    machines.run("m2", f"systemctl stop etcd && {damage}; {START}")
    done = cluster.attempt_operation("status")
    screen = shown(done.stdout)
    assert ("is damaged" in one_line(screen)) == needs_rebuild
    if needs_rebuild:
        paste(cluster, screen)
    cluster.operation("status")


def test_a_log_directory_that_was_moved_to_another_disk(cluster: Stack, machines: Machines) -> None:
    """etcd-io/etcd#7287 wants the log on its own disk. There is no key for that, so people make a link."""
    machines.run("m3", f"systemctl stop etcd && mv {MEMBER}/wal /srv/wal && ln -s /srv/wal {MEMBER}/wal; {START}")
    screen = one_line(status(cluster))
    assert f"{MEMBER}/wal is a link or a mount" in screen
    assert "replace it with the directory that it leads to" in screen
    machines.run("m3", f"rm {MEMBER}/wal && mv /srv/wal {MEMBER}/wal")
    cluster.up()
    cluster.operation("status")


@pytest.mark.parametrize("report", CHANGES_ON_HOSTS)
def test_a_change_on_the_host_is_harmless_or_named(report: str, cluster: Stack, machines: Machines) -> None:
    change, printed, repair = CHANGES_ON_HOSTS[report]
    machines.run("m1", WRITE)
    machines.run("m2", f"systemctl stop etcd && {change}; {START}")
    screen = shown(cluster.attempt_operation("status").stdout)
    assert re.search(printed, one_line(screen))
    if repair:
        machines.run("m2", repair)
        cluster.up()
    elif "is damaged" in one_line(screen):
        paste(cluster, screen)
    cluster.operation("status")
