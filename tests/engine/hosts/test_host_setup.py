"""Firewall, hosts file and check scripts on hosts with Debian 12 (m1, m2) and Debian 13 (m3)."""

import json
import re
import subprocess
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers import packages
from tests.engine.helpers.members import voters
from tests.engine.helpers.stack import PROJECT, Stack

CHECK = "/opt/etcd/check"
FIREWALLS = PROJECT / "tests/etcd/golden/firewall"
pytestmark = pytest.mark.usefixtures("cluster")


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Machines with two Debian releases."""
    with made("host", newer=1) as those:
        yield those


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """One cluster that only its members can connect to: the allowed networks have no hosts."""
    networks = {"client_networks": ["192.0.2.0/24"], "metrics_networks": ["192.0.2.0/24"]}
    config = machines.config("host", settings={"metrics_listen": "member"}, **networks)
    stack = Stack("host", tmp_path_factory.mktemp("host"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def processes(machines: Machines) -> list[str]:
    return [machines.run(one["name"], "systemctl show etcd -p MainPID --value") for one in machines.machines]


def reaches(address: str, port: int) -> bool:
    """Whether the network namespace of the lab, which is not a member, can connect."""
    probe = f"timeout 2 bash -c '</dev/tcp/{address}/{port}'"
    return subprocess.run(["./lab/run", "sh", "-c", probe], cwd=PROJECT, capture_output=True).returncode == 0


@pytest.mark.parametrize(("machine", "debian"), [("m1", 12), ("m3", 13)])
def test_systemd_reports_a_low_exposure_level_for_the_unit(machines: Machines, machine: str, debian: int) -> None:
    assert f'VERSION_ID="{debian}"' in machines.run(machine, "cat /etc/os-release")
    rated = machines.attempt(machine, "systemd-analyze security --no-pager etcd").stdout
    found = re.search(r"Overall exposure level for etcd.service: ([0-9.]+)", rated)
    assert found, rated
    assert float(found[1]) <= 1.5


def test_the_hosts_file_of_each_host_names_all_members(machines: Machines) -> None:
    for one in machines.machines:
        hosts = machines.run(one["name"], "cat /etc/hosts")
        assert "127.0.0.1 localhost" in hosts
        assert all(f"{other['address']} {other['name']}" in hosts for other in machines.machines)


def test_both_debian_releases_accept_all_firewall_tables(machines: Machines) -> None:
    tables = list(FIREWALLS.glob("*.nft"))
    assert tables
    for table in tables:
        for machine in ("m1", "m3"):
            machines.run(machine, f"nft --check --file /dev/stdin <<'END'\n{table.read_text()}END")


def test_only_members_can_connect_to_etcd_and_ssh_stays_open(machines: Machines) -> None:
    address = machines.machines[0]["address"]
    assert [reaches(address, port) for port in (22, 2379, 2380, 2381)] == [True, False, False, False]
    for port in (2379, 2380):
        machines.run("m2", f"timeout 2 bash -c '</dev/tcp/{address}/{port}'")
    assert "true" in machines.run("m1", f"curl -sS http://{address}:2381/health")
    assert machines.attempt("m2", f"timeout 2 bash -c '</dev/tcp/{address}/2381'").returncode != 0


def test_the_firewall_starts_before_etcd_and_survives_a_flush_by_nftables(machines: Machines) -> None:
    assert machines.run("m1", "systemctl is-enabled etcd-firewall").strip() == "enabled"
    assert "etcd.service" in machines.run("m1", "systemctl show etcd-firewall -p Before --value")
    machines.run("m1", "systemctl stop nftables && nft add table inet somebodys")
    for verb in ("start", "reload", "restart", "stop"):
        machines.run("m1", f"systemctl {verb} nftables")
        assert "2380" in machines.run("m1", "nft list table inet etcd"), verb
    assert "somebodys" not in machines.run("m1", "nft list tables"), "nftables flushed no table"


def allow_a_network(cluster: Stack, machines: Machines) -> None:
    before = processes(machines)
    machines.run("m1", "nft add table inet somebodys")
    cluster.configure({"client_networks": ["10.77.0.0/16"], "metrics_networks": ["10.77.0.0/16"]})
    cluster.up()
    address = machines.machines[0]["address"]
    assert [reaches(address, port) for port in (22, 2379, 2380, 2381)] == [True, True, False, True]
    assert processes(machines) == before
    assert "somebodys" in machines.run("m1", "nft list tables")


def restore_a_deleted_firewall_table_and_hosts_file(cluster: Stack, machines: Machines) -> None:
    before = processes(machines)
    machines.run("m2", "nft delete table inet etcd; sed -i '/BEGIN etcd-cluster/,/END etcd-cluster/d' /etc/hosts")
    login = "echo Welcome to prod; export ETCDCTL_ENDPOINTS=https://192.0.2.9:2379 https_proxy=http://192.0.2.9:3128"
    machines.run("m2", f"cp ~/.bashrc ~/kept; sed -i '1i {login}' ~/.bashrc; mount -t tmpfs -o nr_inodes=1 none /tmp")
    assert "update the firewall on m2 (" in cluster.operation("converge").stderr
    machines.run("m2", "umount /tmp; mv ~/kept ~/.bashrc")
    assert "10.77.0.0/16" in machines.run("m2", "nft list table inet etcd")
    assert f"{machines.machines[0]['address']} m1" in machines.run("m2", "cat /etc/hosts")
    assert processes(machines) == before


@pytest.mark.soak
def test_the_firewall_is_changed_and_repaired_without_a_restart_of_members(cluster: Stack, machines: Machines) -> None:
    allow_a_network(cluster, machines)
    restore_a_deleted_firewall_table_and_hosts_file(cluster, machines)


def test_the_check_scripts_print_tables(machines: Machines) -> None:
    for script, message in {"status": "IS LEADER", "members": "PEER ADDRS", "health": "true"}.items():
        table = machines.run("m1", f"{CHECK}/{script}")
        assert message in table
        assert all(f"https://{one['address']}:2379" in table for one in machines.machines)
    assert machines.run("m1", f"{CHECK}/alarms").strip() == "no alarm"


def test_get_prints_values_only_with_the_option_values(machines: Machines) -> None:
    machines.run("m1", "etcdctl put shown/a hidden && etcdctl put other b")
    assert machines.run("m1", f"{CHECK}/get").split() == ["other", "shown/a"]
    assert machines.run("m1", f"{CHECK}/get shown/").split() == ["shown/a"]
    assert machines.run("m1", f"{CHECK}/get --values shown/").split() == ["shown/a", "hidden"]


def test_delete_refuses_an_empty_prefix_and_a_missing_or_wrong_number(machines: Machines) -> None:
    machines.run("m1", "etcdctl put gone/a 1 && etcdctl put gone/b 2 && etcdctl put kept 3")
    for arguments, message in {
        "''": "would delete everything",
        "": "would delete everything",
        "gone/": "add --yes-delete 2",
        "gone/ --yes-delete 3": "not the number of keys, 2: nothing was deleted",
        "gone/ --force": "is not a valid option",
    }.items():
        refused = machines.attempt("m1", f"{CHECK}/delete {arguments} </dev/null")
        assert refused.returncode == 1, arguments
        assert message in refused.stderr
    assert machines.run("m1", f"{CHECK}/get gone/").split() == ["gone/a", "gone/b"]
    assert "deleted 2" in machines.run("m1", f"{CHECK}/delete gone/ --yes-delete 2")
    assert machines.run("m1", f"{CHECK}/get gone/") == ""
    assert "kept" in machines.run("m1", f"{CHECK}/get")


def test_delete_accepts_the_number_typed_at_a_terminal(machines: Machines) -> None:
    machines.run("m1", "etcdctl put typed/a 1")
    at_terminal = f"(sleep 1; echo 1) | script -qec '{CHECK}/delete typed/' /dev/null"
    assert "deleted 1" in machines.run("m1", at_terminal)


def test_a_snapshot_is_checked_and_private_and_overwrites_no_file(machines: Machines) -> None:
    assert "TOTAL KEYS" in machines.run("m1", f"{CHECK}/snapshot /root/s.db")
    assert machines.run("m1", "stat -c %a /root/s.db").strip() == "600"
    assert "already exists" in machines.attempt("m1", f"{CHECK}/snapshot /root/s.db").stderr


def test_only_root_and_the_group_etcd_can_use_the_check_scripts(machines: Machines) -> None:
    refused = machines.attempt("m1", f"runuser -u admin -- {CHECK}/members")
    assert refused.returncode == 1
    assert "root and the group etcd" in refused.stderr
    machines.run("m1", "usermod -aG etcd admin")
    assert "PEER ADDRS" in machines.run("m1", f"runuser -u admin -- {CHECK}/members")
    listed = machines.run("m1", "runuser -u admin -- etcdctl --endpoints https://127.0.0.1:2379 member list -w json")
    assert len(json.loads(listed)["members"]) == len(machines.machines)
    for line in ("status", "health", "alarms", "get", "delete nothing/", "snapshot /tmp/of-admin.db"):
        machines.run("m1", f"runuser -u admin -- {CHECK}/{line}")
    for key in ("server", "peer"):
        assert machines.attempt("m1", f"runuser -u admin -- cat /opt/etcd/ssl/{key}.key").returncode != 0


def test_defrag_refuses_to_run_while_another_member_is_down(machines: Machines) -> None:
    assert "Finished defragmenting" in machines.run("m1", f"runuser -u admin -- {CHECK}/defrag")
    machines.run("m3", "systemctl stop etcd")
    refused = machines.attempt("m1", f"{CHECK}/defrag")
    machines.run("m3", "systemctl start etcd")
    assert refused.returncode == 1
    assert "nothing was done" in refused.stderr


@pytest.mark.soak
def test_open_firewall_lets_members_and_clients_through_firewalld(cluster: Stack, machines: Machines) -> None:
    address = machines.machines[1]["address"]
    packages.install(machines, "m2", "firewalld netbase")
    machines.run("m2", "systemctl start firewalld && firewall-cmd --state")
    connect = f"timeout 20 bash -c ': </dev/tcp/{address}/2380'"
    assert machines.attempt("m1", connect).returncode != 0
    cluster.configure({"open_firewall": True, "client_networks": [f"{address.rpartition('.')[0]}.0/24"]})
    cluster.up()
    machines.run("m2", "firewall-cmd --reload")
    machines.run("m1", connect)
    assert reaches(address, 2379)
    assert not reaches(address, 2380)


@pytest.mark.soak
def test_a_smaller_cluster_keeps_its_keys_and_removed_members_leave_only_their_data(
    cluster: Stack, machines: Machines
) -> None:
    """The last test of this module: it leaves only one of three members."""
    members = machines.config("host")["members"]
    cluster.configure({"members": {"m1": members["m1"]}})
    machines.run("m3", "etcdctl put kept by-one")
    cluster.up()
    assert (voters(machines), machines.run("m1", "etcdctl get kept --print-value-only")) == (["m1"], "by-one\n")
    assert not machines.attempt("m2", "grep -rs --include=*.xml 2380 /etc/firewalld").stdout
    for name in ("m2", "m3"):
        left = machines.run(name, "find /opt/etcd -mindepth 1 -maxdepth 2").split()
        assert left[0] == "/opt/etcd/data"
        assert [path.startswith("/opt/etcd/data/left-") for path in left[1:]] == [True]
        assert "etcd" not in machines.run(name, "cat /etc/hosts; nft list tables; systemctl list-unit-files")
        assert "etcd" not in machines.run(name, "ls -R /etc/systemd/system")
    assert machines.machines[1]["address"] not in machines.run("m1", "nft list table inet etcd; cat /etc/hosts")
    assert "true" in machines.run("m1", f"{CHECK}/health")
    cluster.pulumi("preview", "--expect-no-changes")
