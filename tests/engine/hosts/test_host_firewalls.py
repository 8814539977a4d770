"""Real firewalld on m1 and real ufw on m2. The client on m4 knows the members by DNS names."""

import json
import re
import shutil
from collections.abc import Iterator

import pytest

from tests.engine.conftest import VERSION, Machines, made
from tests.engine.helpers import packages
from tests.engine.helpers.adoption_clusters import SHARED, shared_folder
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.blocks import printed_blocks
from tests.helpers.wrapping import one_line

ETCDCTL = f"{SHARED}/etcdctl --cacert ca.crt --cert client.crt --key client.key"
CHECK = f'{ETCDCTL} --endpoints "$(cat endpoints)" endpoint health'
LISTS = {
    "m1": "firewall-cmd --list-all-zones",
    "m2": "ufw status verbose && ufw app list",
}


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("firewall", 4) as those:
        for host, package in {"m1": "firewalld", "m2": "ufw"}.items():
            packages.install(those, host, f"{package} netbase")
        yield those


def address(machines: Machines, name: str) -> str:
    return machines.config("test")["members"][name]["address"]


def rules(machines: Machines) -> list[str]:
    return [machines.run(host, command) for host, command in LISTS.items()]


def set_members(stack: Stack, machines: Machines, *names: str, domain: str = "a.test") -> None:
    members = machines.config("test")["members"]
    stack.configure({"members": {name: members[name] | {"endpoint_name": f"{name}.{domain}"} for name in names}})


def resolve(machines: Machines, domain: str) -> None:
    for name in ("m1", "m2", "m3"):
        machines.run("m4", f"echo {address(machines, name)} {name}.{domain} >>/etc/hosts")


def working_names(machines: Machines) -> list[str]:
    return sorted(re.findall(r"//(\S+):2379 is healthy", machines.run("m4", f"cd /etc/app && {CHECK} 2>&1")))


def turn_firewalls_on(machines: Machines) -> None:
    """With rules of the user: one that a reload would delete, and one that is like a rule for etcd."""
    machines.run("m1", "systemctl start firewalld && firewall-cmd --add-port=8080/tcp")
    machines.run("m1", f"firewall-cmd --zone=internal --add-source={address(machines, 'm4')}")
    machines.run("m1", "firewall-cmd --zone=drop --add-source=192.0.2.0/24")
    machines.run("m2", "sed -i '/^IPT_SYSCTL/d' /etc/default/ufw && ufw logging off && ufw allow 22/tcp")
    machines.run("m2", f"ufw allow from {address(machines, 'm3')} to any port 2380 proto tcp comment mine")
    machines.run("m2", "ufw --force enable")


def refuse_one_member(machines: Machines, stack: Stack) -> None:
    set_members(stack, machines, "m1")
    assert "firewalld has no rule that lets clients" in stack.failed_up()


def create(machines: Machines, stack: Stack) -> None:
    shutil.copy(PROJECT / ".cache/release" / VERSION / "etcdctl", shared_folder(machines))
    login = {key: machines.machines[3][key] for key in ("address", "host_key")}
    client = {"hosts": {"m4": login}, "directory": "/etc/app", "check": CHECK}
    stack.configure({"open_firewall": True, "clients": {"app": client}, "allow": ["even_size", "no_backups"]})
    set_members(stack, machines, "m1", "m2")
    resolve(machines, "a.test")
    stack.up()
    set_members(stack, machines, "m1", "m2", "m3")
    stack.up()
    assert working_names(machines) == ["m1.a.test", "m2.a.test", "m3.a.test"]
    assert not machines.run("m1", "firewall-cmd --zone=drop --list-rich-rules").strip()
    assert stack.output("endpoints")[0] == "https://m1.a.test:2379"
    stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")


def repair_deleted_rules(machines: Machines, stack: Stack) -> None:
    rule = "$(firewall-cmd --zone=internal --list-rich-rules | grep -F 0.0.0.0)"
    machines.run("m1", f'firewall-cmd --zone=internal --remove-rich-rule="{rule}"')
    machines.run("m2", "ufw delete allow from 0.0.0.0/0 to any app etcd-cluster-2379")
    assert "update the firewall on m1, m2 (" in stack.attempt_operation("status").stdout
    stack.operation("converge")
    assert len(working_names(machines)) == 3


def change_names(machines: Machines, stack: Stack) -> None:
    processes = [machines.run(host, "pidof etcd") for host in LISTS]
    set_members(stack, machines, "m1", "m2", "m3", domain="b.test")
    stack.configure({"certificates": {"names": ["*.all.test"]}})
    assert "app on m4 was not changed. On this host, m1.b.test has no address" in stack.failed_up()
    assert working_names(machines) == [address(machines, name) for name in ("m1", "m2", "m3")]
    resolve(machines, "b.test")
    resolve(machines, "all.test")
    stack.up()
    machines.run("m4", f"cd /etc/app && {ETCDCTL} --endpoints https://m2.all.test:2379 put a b")
    assert [machines.run(host, "pidof etcd") for host in LISTS] == processes


def restore_and_shrink(machines: Machines, stack: Stack) -> None:
    stack.operation("restore", "--yes", "--from", "m1")
    assert working_names(machines) == ["m1.b.test", "m2.b.test", "m3.b.test"]
    set_members(stack, machines, "m1", "m2", domain="b.test")
    output = stack.up()
    assert output.index("s  update app on m4") < output.index("s  remove m3")
    assert working_names(machines) == ["m1.b.test", "m2.b.test"]
    assert [text.count(address(machines, "m3")) for text in rules(machines)] == [0, 1]


def change_networks_while_firewalls_are_off(machines: Machines, stack: Stack) -> None:
    machines.run("m1", "firewall-cmd --runtime-to-permanent && systemctl stop firewalld")
    machines.run("m2", "ufw disable")
    stack.configure({"client_networks": [f"{address(machines, 'm4')}/32", "198.51.100.0/24"]})
    stack.up()
    machines.run("m1", "! systemctl is-active firewalld && systemctl start firewalld && firewall-cmd --reload")
    machines.run("m2", "ufw status | grep inactive && ufw --force enable")
    assert all("198.51.100.0/24" in text and "0.0.0.0/0" not in text for text in rules(machines))
    assert len(working_names(machines)) == 2
    stack.operation("converge")
    machines.run("m1", "systemctl restart firewalld && firewall-cmd --reload")
    machines.run("m2", "ufw reload")
    assert "update the firewall" not in stack.operation("status").stdout


def remove_the_key(machines: Machines, stack: Stack) -> None:
    stack.configure({"open_firewall": False, "on_leave": "delete_data"})
    stack.up()
    assert len(working_names(machines)) == 2


def follow_the_advice(machines: Machines, stack: Stack) -> None:
    advice = stack.failed_up()
    assert "each zone that has members or clients: internal" in one_line(advice)
    firewalld, ufw = sorted(printed_blocks(advice, "firewall-cmd --zone|ufw allow"))
    running, permanent = firewalld.split(" &&")
    assert permanent.split() == [*running.split(), "--permanent"]
    machines.run("m1", f"{firewalld} && {running.replace('public', 'internal')}")
    machines.run("m2", ufw)
    machines.run("m4", "rm -r /etc/app")
    assert "has no rule" not in stack.up()
    assert len(working_names(machines)) == 2


def troubles(stack: Stack) -> list[tuple[str, str]]:
    done = stack.attempt_operation("status", "--json")
    assert done.returncode == 4
    return [(one["kind"], *one["members"]) for one in json.loads(done.stdout)["findings"]]


def name_a_closed_port_and_a_rule_that_no_boot_keeps(machines: Machines, stack: Stack) -> None:
    machines.run("m1", "firewall-cmd --permanent --remove-port=2379/tcp && firewall-cmd --reload")
    assert ("client_port", "m1") in troubles(stack)
    machines.run("m1", "firewall-cmd --add-port=2379/tcp")
    assert troubles(stack) == [("passing_rule", "m1")]
    machines.run("m1", "firewall-cmd --runtime-to-permanent")
    stack.operation("status")


@pytest.mark.soak
def test_a_client_reaches_members_by_name_through_firewalld_and_ufw(machines: Machines, stack: Stack) -> None:
    turn_firewalls_on(machines)
    own_rules = rules(machines)
    refuse_one_member(machines, stack)
    assert rules(machines) == own_rules
    create(machines, stack)
    repair_deleted_rules(machines, stack)
    change_names(machines, stack)
    restore_and_shrink(machines, stack)
    change_networks_while_firewalls_are_off(machines, stack)
    remove_the_key(machines, stack)
    stack.pulumi("destroy", "--yes", "--skip-preview")
    machines.run("m1", "! firewall-cmd --list-all-zones | grep 2379 && firewall-cmd --reload")
    assert rules(machines) == own_rules
    follow_the_advice(machines, stack)
    name_a_closed_port_and_a_rule_that_no_boot_keeps(machines, stack)
