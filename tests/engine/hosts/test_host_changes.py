"""Hosts and SSH settings that change between two runs: `pulumi up` repairs them, or reports what it cannot repair."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import asyncssh
import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.members import listed, named, plan, processes, set_members, voters
from tests.engine.helpers.stack import PROJECT, Stack


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """One cluster for all tests of this module. On m3, /opt is a link to another directory."""
    machines.run("m3", "mkdir -p /opt /srv/disk && cp -a /opt/. /srv/disk && rm -rf /opt && ln -s /srv/disk /opt")
    limits = {"connect": "5s", "step": "60s"}
    stack = Stack("everyday", tmp_path_factory.mktemp("everyday"), machines.config("test", limits=limits))
    stack.configure({"allow": ["even_size"]})
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def repair(stack: Stack) -> str:
    """Runs preview and `pulumi up`, checks that nothing is left to change, and returns the plan of the preview."""
    announced = plan(stack.pulumi("preview"))
    stack.up()
    stack.pulumi("preview", "--expect-no-changes")
    return announced


@pytest.mark.soak
def test_up_starts_a_stopped_member(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd")
    assert repair(cluster).startswith("start m2 (")
    assert voters(machines) == ["m1", "m2", "m3"]


@pytest.mark.soak
def test_a_member_without_data_joins_again(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd && rm -rf /opt/etcd/data/member")
    assert "m2" in repair(cluster)
    assert voters(machines) == ["m1", "m2", "m3"]


@pytest.mark.soak
def test_one_up_repairs_a_host_that_was_reinstalled_with_its_previous_key(cluster: Stack, machines: Machines) -> None:
    lab("machines", "wipe", "--set", machines.name, "m2")
    machines.run("m1", "rm /opt/etcd/current/bin/etcdutl /etc/systemd/system/{etcd.service,etcd-defrag.timer}")
    before = processes(machines, "m1", "m3")
    assert repair(cluster).startswith("install the missing files on m1, m2, then ")
    assert voters(machines) == ["m1", "m2", "m3"]
    assert processes(machines, "m1", "m3") == before
    machines.run("m1", "ls /opt/etcd/current/bin/etcdutl /etc/systemd/system/{etcd.service,etcd-defrag.timer}")


@pytest.mark.soak
def test_up_creates_the_user_that_a_purged_package_has_deleted(cluster: Stack, machines: Machines) -> None:
    # Another user takes the previous ID, so the new user etcd does not own its files by chance.
    delete = "id=$(id -u etcd); systemctl stop etcd; userdel etcd; useradd --uid $id other; ! systemctl start etcd"
    machines.run("m2", delete)
    assert "m2: etcd cannot start, because the user etcd is missing" in cluster.pulumi("preview")
    cluster.up()
    assert voters(machines) == ["m1", "m2", "m3"]


def test_a_data_disk_that_is_not_mounted_is_named_and_its_member_is_kept(cluster: Stack, machines: Machines) -> None:
    before = listed(machines)
    entry = r"/srv/volume\t/opt/etcd/data\tnone\tbind,nofail\t0 0\n"
    machines.run("m2", "systemctl stop etcd && mv /opt/etcd/data /srv/detached && mkdir /opt/etcd/data")
    machines.run("m2", f"printf '{entry}' >>/etc/fstab && touch /srv/volume && systemctl daemon-reload")
    refused = cluster.run("up", "--yes", "--skip-preview")
    assert refused.code != 0
    assert "m2: etcd cannot start, because /opt/etcd/data is not mounted" in refused.text
    assert "/opt/etcd/data cannot be mounted" in refused.text
    machines.run("m2", "rm /srv/volume && mv /srv/detached /srv/volume")
    cluster.up()
    assert voters(machines) == ["m1", "m2", "m3"]
    assert listed(machines) == before


@pytest.mark.soak
def test_up_restores_the_names_of_members_in_an_overwritten_hosts_file(cluster: Stack, machines: Machines) -> None:
    before = processes(machines, "m1", "m2", "m3")
    machines.run("m1", "echo '127.0.0.1 localhost' >/etc/hosts")
    hosts = json.loads(cluster.operation("observe", "--json").stdout)["hosts"]
    assert [host["peers"] for host in hosts] == [["m1", "m2", "m3"]] * 3
    repair(cluster)
    assert f"{machines.machines[1]['address']} m2" in machines.run("m1", "cat /etc/hosts")
    assert processes(machines, "m1", "m2", "m3") == before


@pytest.mark.soak
def test_a_setting_reaches_a_member_whose_opt_directory_is_a_link(cluster: Stack, machines: Machines) -> None:
    before = processes(machines, "m1", "m2", "m3")
    cluster.set_key("settings.heartbeat_interval", "150ms")
    cluster.up()
    after = processes(machines, "m1", "m2", "m3")
    assert not set(before.values()) & set(after.values())
    preflight = cluster.operation("preflight")
    assert "another etcd runs" not in preflight.stdout + preflight.stderr


def add_address(machines: Machines, machine: str, address: str) -> str:
    """Another address of the machine in the same network. The table `way` counts packets for SSH to this address."""
    other = f"{address.rpartition('.')[0]}.1{address.rpartition('.')[2]}"
    machines.run(machine, f"ip address add {other}/24 dev $(ip -o address show to {address} | cut -d ' ' -f 2)")
    machines.run(machine, "nft add table ip way; nft add chain ip way in '{ type filter hook input priority 0; }'")
    machines.run(machine, f"nft add rule ip way in tcp dport 22 ip daddr {other} counter")
    return other


@pytest.mark.soak
def test_up_uses_a_changed_ssh_user_and_address_at_once(cluster: Stack, machines: Machines, tmp_path: Path) -> None:
    set_members(cluster, machines, {name: {} for name in ("m1", "m2", "m3")})
    before = processes(machines, "m1", "m2", "m3")
    members = machines.config("test")["members"]
    for name, member in members.items():
        member |= {"user": "admin", "ssh_address": add_address(machines, name, member["address"])}
    cluster.configure({"members": members})
    cluster.agent = tmp_path / "ended"
    assert f"no SSH agent answers at {cluster.agent}" in cluster.run("up", "--yes", "--skip-preview").text
    cluster.agent = None
    cluster.up()
    cluster.pulumi("preview", "--expect-no-changes")
    assert processes(machines, "m1", "m2", "m3") == before
    assert all("counter packets 0" not in machines.run(name, "nft list table ip way") for name in members)


def remove_a_member_after_a_run_with_a_wrong_key(cluster: Stack, machines: Machines) -> None:
    wrong = asyncssh.generate_private_key("ssh-ed25519").export_private_key().decode()
    cluster.secret("ssh.private_key", wrong)
    previewed = cluster.pulumi("preview")
    assert re.search(
        r"test was not checked: m1(, m\d)*: the SSH login failed: the host rejects the SSH user or key", previewed
    )
    assert "no cluster yet" not in previewed
    refused = cluster.run("up", "--yes", "--skip-preview")
    assert refused.code != 0
    assert "the host rejects the SSH user or key" in refused.text
    cluster.secret("ssh.private_key", machines.key)
    set_members(cluster, machines, named("m1", "m2"))
    cluster.up()
    assert voters(machines) == ["m1", "m2"]
    assert machines.run("m3", "ls -A /opt/etcd").split() == ["data"]


def destroy_with_an_unreachable_host_and_follow_the_advice(cluster: Stack, machines: Machines) -> None:
    lab("machines", "kill", "m2", "--set", machines.name)
    assert "these hosts are unreachable: m2: " in cluster.failed_up(), "one of two members is no quorum"
    output = cluster.pulumi("destroy", "--yes", "--skip-preview").partition("Diagnostics:")[2]
    advice = r"still has the keys of m2\.\s+If the host comes back:\s+1\. On m2, run as root:\s+"
    [stop] = set(re.findall(rf"{advice}(systemctl disable --now etcd.+)", output))
    assert "/opt/etcd, /usr/local/bin/etcdctl, and the etcd-cluster block in /etc/hosts" in output
    assert not (PROJECT / ".clients" / cluster.name).exists()
    lab("machines", "start", "m2", "--set", machines.name)
    machines.run("m2", stop)
    assert "etcd" not in machines.run("m2", "systemctl list-timers --all; ls /etc/systemd/system/*.wants")
    machines.run("m2", "! systemctl is-active etcd && ls /opt/etcd/data/member/wal/*.wal")


@pytest.mark.soak
def test_hosts_are_uninstalled_or_the_output_reports_what_remains(cluster: Stack, machines: Machines) -> None:
    remove_a_member_after_a_run_with_a_wrong_key(cluster, machines)
    destroy_with_an_unreachable_host_and_follow_the_advice(cluster, machines)
