"""A cluster with its unit in /usr/lib, with disks and with users is adopted, and its members are given back."""

import re
import shutil
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, Machines, lab, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.members import voters
from tests.engine.helpers.releases import release
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.helpers.wrapping import one_line

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
ALL = ["m1", "m2", "m3"]
UNIT = "/usr/lib/systemd/system/etcd.service"
GIVE_BACK = "bash /opt/etcd/former/give-back"
PROGRAM = "readlink /proc/$(pgrep -x etcd)/exe"
DISK = "/srv/disk /var/lib/etcd none bind 0 0"
USERS = ("pg_main", "DB1.example.org")


def set_up(machines: Machines, folder: Path) -> Stack:
    """m1 and m2 are nodes of Kubernetes, with a disk that hides older data. Only that of m1 can move."""
    former.fetch_programs(machines)
    former.make_one_certificate(machines)
    shutil.copytree(PROJECT / release(VERSION)["directory"], former.shared_folder(machines) / "bin")
    options = {"data-dir": "/var/lib/etcd", "client-cert-auth": "true"}
    for name in ALL:
        machines.run(name, f"cp {former.SHARED}/bin/etcd{{,ctl}} /usr/bin && cp -r {former.PKI} /etc/etcd")
        former.write(machines, name, "/etc/etcd.env", former.variables(machines, name, "/etc/etcd", **options))
        former.write(machines, name, UNIT, former.UNIT.format("EnvironmentFile=/etc/etcd.env"))
        former.write(machines, name, f"{UNIT}.d/start.conf", "[Service]\nExecStart=\nExecStart=/usr/bin/etcd\n")
    for name in ("m1", "m2"):
        machines.run(name, "mkdir -p /etc/kubernetes/manifests /var/lib/etcd/member/older /srv/disk")
        machines.run(name, f"echo '{DISK}' >>/etc/fstab && mount /var/lib/etcd")
    machines.run("m2", "mkdir /var/lib/etcd/backups")
    former.start_units(machines)
    for user in ("root", "etcd", *USERS):
        former.former_etcdctl(machines, f"user add {user} --no-password")
        former.former_etcdctl(machines, f"user grant-role {user} root")
    former.former_etcdctl(machines, "auth enable")
    return former.new_stack(
        "adoption-back",
        machines,
        folder,
        release=release(VERSION),
        adopt=former.former_members(machines)[0],
        limits={"step": "60s"},
        authentication=True,
        certificates={"clients": []},
        clients={user: {"access": {"write": [f"/{user}/"]}} for user in USERS},
    )


def take_over(machines: Machines, stack: Stack) -> None:
    assert "can delete the data of m2, because it empties /var/lib/etcd" in one_line(stack.up())
    assert all(path.startswith("/opt/etcd/releases/") for path in former.on_all(machines, PROGRAM))
    machines.run("m1", "test -f /var/lib/etcd/member && test -d /var/lib/etcd/hidden-*/older")
    shutil.copytree(PROJECT / ".clients" / stack.name, former.shared_folder(machines) / "clients")
    for user in USERS:
        put = "etcdctl --cacert ca.crt --cert client.crt --key client.key put"
        machines.run("m1", f"cd {former.SHARED}/clients/{user} && {put} /{user}/key 1 && ! {put} /other 1")


def fail_to_give_back(machines: Machines, stack: Stack) -> None:
    files = "cat /etc/fstab /opt/etcd/{identity.json,former/stage}; readlink /opt/etcd/{current,proved}"
    before = machines.run("m1", files)
    machines.run("m3", "systemctl stop etcd")
    refused = machines.attempt("m1", GIVE_BACK)
    assert "only 1 of the 2 other members are connected" in refused.stdout + refused.stderr
    machines.run("m3", "systemctl start etcd")

    machines.run("m1", "echo ETCD_HEARTBEAT_INTERVAL=never >>/etc/etcd.env")
    failed = machines.attempt("m1", GIVE_BACK)
    assert (failed.returncode, "runs with this program again" in failed.stdout) == (1, True), failed
    assert (machines.run("m1", files), voters(machines)) == (before, ALL)

    machines.run("m1", f"systemd-run {GIVE_BACK} && until test -e {UNIT}; do sleep 0.1; done")
    lab("machines", "--set", machines.name, "kill", "m1")
    lab("machines", "--set", machines.name, "start", "m1")
    assert "the former etcd did not serve" in stack.up()
    assert (machines.run("m1", files), voters(machines)) == (before, ALL)
    machines.run("m1", "sed -i /=never/d /etc/etcd.env")


def give_back_and_take_again(machines: Machines, stack: Stack) -> None:
    for name in ALL:
        machines.run(name, GIVE_BACK)
        former.former_etcdctl(machines, "endpoint health")
    assert former.on_all(machines, f"{PROGRAM}; systemctl is-enabled etcd") == ["/usr/bin/etcd\nenabled\n"] * 3
    assert [machines.run(name, "grep etcd /etc/fstab") for name in ("m1", "m2")] == [f"{DISK}\n"] * 2
    stack.up()
    lab("machines", "--set", machines.name, "kill", "m1")
    lab("machines", "--set", machines.name, "start", "m1")
    machines.run("m1", "systemctl start etcd && test /srv/disk -ef /opt/etcd/data && ! mountpoint /var/lib/etcd")


def empty_the_disk(machines: Machines, stack: Stack) -> None:
    machines.run("m2", "rm -r /var/lib/etcd/* && timeout 60 tail --pid $(pgrep -x etcd) -f /dev/null")
    stack.up()
    assert voters(machines) == ALL
    machines.run("m2", "test /srv/disk/etcd-cluster-data/member -ef /opt/etcd/data/member")


def move_the_disk_as_the_manual_says(machines: Machines, stack: Stack) -> None:
    [commands] = re.findall(
        r"```\n(systemctl stop etcd\n.*?)```", (PROJECT / "docs/adoption.md").read_text(), re.DOTALL
    )
    machines.run("m2", f"set -e\n{commands}")
    assert "its data is not in /var/lib/etcd/" in machines.attempt("m2", GIVE_BACK).stdout
    assert voters(machines) == ALL
    assert "can delete the data" not in stack.up()


def sign_and_go_back(machines: Machines, stack: Stack) -> None:
    revoked = {
        "adopted_certificates": "replace",
        "certificates": {"clients": [], "authority": {"revoke_former": "now"}},
    }
    stack.configure({"adopted_certificates": "replace", "limits": {"quiet": "4s"}})
    assert "the check passed" in stack.up()
    assert "phase 'sign'" in stack.up()
    kill_up_at(stack, "s  restart m")  # as the first restart of the phase 'done' begins
    stack.configure({"adopted_certificates": "keep"})
    assert "all members first return to this phase" in one_line(stack.up())
    stack.up()
    assert voters(machines) == ALL
    former.former_etcdctl(machines, "endpoint health")
    stack.configure(revoked)
    assert "phase 'sign'" in stack.up()
    assert "phase 'done'" in stack.up()


def test_a_member_is_given_back_only_to_an_etcd_that_serves(tmp_path: Path) -> None:
    with made("back") as machines:
        stack = set_up(machines, tmp_path)
        with former.writing_as_before(machines):
            take_over(machines, stack)
            fail_to_give_back(machines, stack)
            give_back_and_take_again(machines, stack)
            empty_the_disk(machines, stack)
            move_the_disk_as_the_manual_says(machines, stack)
        sign_and_go_back(machines, stack)
        stack.forget()
