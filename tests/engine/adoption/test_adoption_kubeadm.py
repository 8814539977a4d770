"""The stacked etcd of real control plane nodes is adopted, and meets the commands of kubeadm afterwards."""

import json
import re
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, Machines, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers import nodes
from tests.engine.helpers.members import etcdctl, listed, plan, processes, voters, wait_until
from tests.engine.helpers.nodes import MANIFESTS, PKI
from tests.engine.helpers.releases import release
from tests.engine.helpers.stack import Stack

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
NODES = ("m1", "m2", "m3")
GIVE_BACK = "bash /opt/etcd/former/give-back"
RESET = "kubeadm reset --force"
MOUNT_DISK = (
    "mkdir -m 0700 /var/lib/etcd /srv/disk && echo '/srv/disk /var/lib/etcd none bind 0 0' >>/etc/fstab"
    " && mount /var/lib/etcd"
)
FORMER_ETCDCTL = (
    f"/srv/shared/kubernetes/etcd/etcdctl -w json --cacert {PKI}/etcd/ca.crt"
    f" --cert {PKI}/etcd/healthcheck-client.crt --key {PKI}/etcd/healthcheck-client.key"
)


def set_up(machines: Machines, folder: Path) -> Stack:
    """A stacked cluster, and a stack that adopts it. The last node has a disk for etcd."""
    names = list(former.addresses(machines))
    nodes.install(machines, *names)
    machines.run(names[-1], MOUNT_DISK)
    nodes.init(machines, "m1")
    for name in names[1:]:
        nodes.join(machines, name, through="m1")
    cluster_id = json.loads(machines.run("m1", f"{FORMER_ETCDCTL} member list"))["header"]["cluster_id"]
    keys = {"release": release(VERSION), "adopt": f"{cluster_id:x}", "limits": {"quiet": "20s"}}
    return former.new_stack(f"adoption-{machines.name}", machines, folder, **keys)


def set_api_servers(stack: Stack, *names: str) -> None:
    client = {"kind": "kubeadm", "update_kubeadm_config": True, "hosts": dict.fromkeys(names)}
    stack.configure({"clients": {"apiserver": client}})


def write_endpoints(machines: Machines, name: str, flag: str) -> None:
    before = nodes.process(machines, name)
    nodes.set_flag(machines, name, flag)
    wait_until("the API server restarts", lambda: nodes.process(machines, name) not in {"", before})
    nodes.wait_until_ready(machines, name)


def follow_the_refusals(machines: Machines, stack: Stack) -> None:
    [flag] = set(re.findall(r"rite\s+(--etcd-servers=\S+)", stack.failed_up()))
    for name in NODES:
        write_endpoints(machines, name, flag)
    machines.run("m2", f"cp {MANIFESTS}/etcd.yaml {MANIFESTS}/etcd.yaml.bak")
    wait_for_the_kubelet(machines, "m2")
    assert f"the kubelet also starts etcd from {MANIFESTS}/etcd.yaml.bak" in stack.failed_up()
    former.on_all(machines, "test ! -e /opt/etcd")
    machines.run("m2", f"mv {MANIFESTS}/etcd.yaml.bak /root")
    wait_for_the_kubelet(machines, "m2")


def wait_for_the_kubelet(machines: Machines, name: str) -> None:
    """It reads its manifests every 20 s, and may restart etcd for a copy that comes or goes."""
    nodes.run(machines, name, f"sleep 25; until {FORMER_ETCDCTL} endpoint health --cluster; do sleep 1; done", 180)


def take_over(machines: Machines, stack: Stack) -> None:
    former_key = machines.run("m1", f"cat {PKI}/apiserver-etcd-client.key")
    set_api_servers(stack, "m1", "m2")
    assert "then update apiserver on m1 with a restart" in plan(stack.pulumi("preview"))
    assert "can delete the data" not in stack.up()
    assert machines.run("m1", "cat /var/lib/etcd-cluster/*/before-*/client.key") == former_key
    assert list(nodes.cluster_configuration(machines, "m1")["etcd"]) == ["external"]


def give_back_and_take_again(machines: Machines, stack: Stack) -> None:
    assert "The former etcd serves" in nodes.run(machines, "m3", GIVE_BACK)
    machines.run("m3", f"{FORMER_ETCDCTL} endpoint health && grep kubepods /proc/$(pgrep -x etcd)/cgroup")
    assert "take over m3" in stack.up()


def find_the_forgotten_api_server(machines: Machines, stack: Stack) -> None:
    stack.configure({"adopted_certificates": "replace"})
    assert nodes.address(machines, "m3") in stack.up().partition("the check failed")[2]
    set_api_servers(stack, *NODES)
    assert "the check passed" in stack.up()


def replace_the_certificates(machines: Machines, stack: Stack) -> None:
    for phase in ("sign", "done"):
        stack.up()
        assert stack.output("authorities")["phase"] == phase
    assert "does not use its former certificates" in machines.attempt("m2", GIVE_BACK).stdout


def upgrade(machines: Machines, stack: Stack) -> None:
    for name in NODES:
        nodes.upgrade(machines, name, first=name == "m1")
        nodes.wait_until_ready(machines, name)
        assert f":v{nodes.NEXT_VERSION}" in nodes.manifest(machines, name)
    stack.operation("status")


def reset_and_join(machines: Machines, stack: Stack) -> None:
    before = processes(machines, *NODES)
    nodes.run(machines, "m3", RESET)
    machines.run("m3", "test ! -e /var/lib/etcd/member && test -s /srv/disk/member/snap/db")
    nodes.kubectl(machines, "m1", "delete node m3")
    stack.up()
    nodes.join(machines, "m3", through="m1")
    stack.operation("status")
    former.on_all(machines, f"test ! -e {MANIFESTS}/etcd.yaml")
    assert (processes(machines, *NODES), voters(machines)) == (before, list(NODES))


def test_three_nodes_are_adopted_upgraded_reset_and_joined_while_an_api_server_is_ready(tmp_path: Path) -> None:
    with made("stacked") as machines:
        stack = set_up(machines, tmp_path)
        members = json.loads(machines.run("m1", f"{FORMER_ETCDCTL} member list"))["members"]
        with nodes.kubernetes_user(machines, *NODES) as report:
            follow_the_refusals(machines, stack)
            take_over(machines, stack)
            give_back_and_take_again(machines, stack)
            find_the_forgotten_api_server(machines, stack)
            replace_the_certificates(machines, stack)
            upgrade(machines, stack)
            reset_and_join(machines, stack)
        print(f"{report['rounds']} rounds of /readyz, {len(report['acknowledged'])} writes")  # noqa: T201
        assert report["without_api_server"] == []
        assert len(report["acknowledged"]) > 100
        assert set(report["acknowledged"]) <= nodes.config_maps(machines, "m3")
        assert listed(machines) == members
        stack.forget()


def fail_to_give_back(machines: Machines) -> None:
    machines.run("m1", f"sed -i s/--data-dir/--no-such-flag/ /opt/etcd/former/files{MANIFESTS}/etcd.yaml")
    assert "runs with this program again" in nodes.run(machines, "m1", f"! {GIVE_BACK}")
    machines.run("m1", f"test ! -e {MANIFESTS}/etcd.yaml")
    nodes.wait_until_ready(machines, "m1")


def test_a_disk_that_cannot_move_outlives_the_printed_reset_and_is_restored_after_a_plain_one(tmp_path: Path) -> None:
    with made("reset", 1) as machines:
        stack = set_up(machines, tmp_path)
        stack.configure({"limits": {"step": "90s"}})
        nodes.kubectl(machines, "m1", "create configmap before")
        machines.run("m1", "mkdir /var/lib/etcd/backups")
        [safe_reset] = set(re.findall(r"can delete the data of m1.* this command:\n +(kubeadm .+)", stack.up()))
        fail_to_give_back(machines)

        before = processes(machines, "m1")
        nodes.run(machines, "m1", f"{safe_reset} --force")
        refused = machines.attempt("m1", GIVE_BACK)
        assert (refused.returncode, f"{PKI}/etcd/server.key" in refused.stdout) == (3, True)
        assert (processes(machines, "m1"), voters(machines)) == (before, ["m1"])
        machines.run("m1", "test -s /opt/etcd/data/member/snap/db && etcdctl snapshot save /srv/shared/saved.db")

        nodes.run(machines, "m1", f"{RESET} && grep '//deleted /opt/etcd/data ' /proc/self/mountinfo")
        stack.operation("restore", "--yes", "--from", str(former.shared_folder(machines) / "saved.db"))
        assert etcdctl(machines, "m1", "get /registry/configmaps/default/before")["count"] == 1
        machines.run("m1", "test /srv/disk/etcd-cluster-data/member -ef /opt/etcd/data/member")
        stack.forget()
