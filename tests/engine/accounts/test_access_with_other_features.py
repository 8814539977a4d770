"""Authentication meets the other features, on every minor version of etcd."""

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.engine.conftest import VERSION, Machines, lab, made
from tests.engine.helpers import access
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.access import BACKUP, CLIENTS, NAMES, RIGHTS, USERS, WITHOUT_LIMITS, rights
from tests.engine.helpers.members import processes, voters
from tests.engine.helpers.releases import FIRST, LAST, release
from tests.engine.helpers.restores import restore
from tests.engine.helpers.stack import PROJECT, Stack, kill_tree, kill_up_at
from tests.helpers.released import V0_10_0, checkout
from tests.helpers.wrapping import one_line

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
ON = {"clients": CLIENTS, "authentication": True}
# Afterwards, etcd denies every certificate of the stack.
ENABLE_BY_HAND = """set -e
etcdctl user add root:theirs; etcdctl user add calico:theirs; etcdctl user add stranger:theirs
for user in root calico stranger; do etcdctl user grant-role $user root; done
etcdctl put foreign value; etcdctl auth enable
"""
SNAPSHOT_AS_ROOT = """cd /opt/etcd/ssl; /opt/etcd/current/bin/etcdctl --cacert client-ca.crt --cert tools.crt \
  --key tools.key --endpoints https://127.0.0.1:2379 --user root:theirs snapshot save /srv/shared/foreign.db"""


@contextmanager
def cluster(name: str, folder: Path, *, is_old: bool = False, **config: Any) -> Iterator[tuple[Stack, Machines]]:
    """An old cluster was created by 0.10.0, so it has no users, and nothing manages them."""
    lab("restic")
    with made(name) as machines:
        stack = Stack(f"access-{name}", folder, machines.config("test", **config))
        stack.secret("ssh.private_key", machines.key)
        if is_old:
            (folder / "released").mkdir()
            stack.program = checkout(folder / "released", V0_10_0)
            stack.up()
            stack.program = PROJECT
        stack.up()
        yield stack, machines
        stack.forget()


def rebuild(stack: Stack, machines: Machines, name: str) -> None:
    members = machines.config("test")["members"]
    stack.configure({"members": members | {name: members[name] | {"rebuild": 1}}})
    stack.up()
    assert voters(machines) == list(NAMES)


@pytest.mark.parametrize("version", [FIRST, LAST])
def test_each_client_has_its_prefix_with_the_other_minor_versions(version: str, tmp_path: Path) -> None:
    lab("release", version)
    config = {"release": release(version), "clients": CLIENTS, "backup": BACKUP, "authentication": False}
    with cluster("minors", tmp_path, **config) as (stack, machines):
        access.turn_on_change_and_turn_off(stack, machines)
        stack.configure(ON)
        stack.up()
        rebuild(stack, machines, "m1")
        stack.operation("backup")
        assert " passed " in stack.operation("drill").stdout
        restore(stack)
        assert rights(stack, machines) == RIGHTS


def test_upgrades_and_downgrades_keep_the_rights(tmp_path: Path) -> None:
    for version in (FIRST, LAST):
        lab("release", version)
    down = [release(VERSION) | {"downgrade": "3.6"}, release(FIRST) | {"downgrade": "3.5"}]
    with (
        cluster("minors", tmp_path, release=release(FIRST), **ON) as (stack, machines),
        access.writing_as_api_server(stack, machines),
    ):
        for wanted in (release(VERSION), release(LAST), *down):
            stack.configure({"release": wanted})
            stack.up()
            assert rights(stack, machines) == RIGHTS


def test_maintenance_timers_a_rotation_and_destroy_work_with_it(tmp_path: Path) -> None:
    config = ON | {"backup": BACKUP, "limits": {"quiet": "5s"}, "metrics_textfile": "/srv"}
    with cluster("upkeep", tmp_path, **config) as (stack, machines):
        assert rights(stack, machines) == RIGHTS
        stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
        checks = ("health", "status", "members", "alarms", "compact", "defrag", "snapshot /root/by-hand.db")
        machines.run("m1", " && ".join(f"/opt/etcd/check/{check}" for check in checks))
        machines.run("m2", "for unit in backup drill defrag metrics; do systemctl start etcd-$unit || exit; done")
        for command in (("backup",), ("drill",), ("defrag",), ("free-space",), ("reboot", "m1"), ("status",)):
            stack.operation(*command)
        assert machines.run("m2", "cat /opt/etcd/defrag/problem 2>/dev/null; true") == ""
        admin = [PROJECT / "lab/run", "sh", "-c", f"{stack.output('etcdctl')} user list"]
        assert subprocess.run(admin, cwd=PROJECT, capture_output=True, text=True).stdout.split() == USERS

        password = (access.files_of(stack, "patroni") / "password").read_text()
        stack.configure({"certificates": {"authority": {"generation": 2}}})
        printed = ""
        for _ in ("trust", "sign", "check", "done"):
            printed += stack.up()
            assert rights(stack, machines) == RIGHTS
        assert "phase" not in stack.output("certificates"), printed
        assert (access.files_of(stack, "patroni") / "password").read_text() == password

        stack.pulumi("destroy", "--yes", "--skip-preview")
        assert not (PROJECT / ".clients" / stack.name).exists()


def test_a_lockout_by_hand_a_killed_run_and_broken_tools_all_end_with_the_configured_rights(tmp_path: Path) -> None:
    with cluster("byhand", tmp_path, is_old=True) as (stack, machines):
        machines.run("m1", ENABLE_BY_HAND)
        assert "etcd-cluster:authentication false" in one_line(stack.attempt_operation("status").stdout)
        stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
        # The gateway restarts the members, so leadership moves before the leader has its new certificate.
        stack.configure({"authentication": False, "clients": CLIENTS})
        assert "turn authentication off" in stack.up()
        assert rights(stack, machines) == WITHOUT_LIMITS

        machines.run("m2", "cd /opt/etcd/ssl && cp server.crt tools.crt && cp server.key tools.key")
        stack.configure(ON)
        printed = stack.failed_up()
        assert "So authentication is off again" in printed
        assert rights(stack, machines) == WITHOUT_LIMITS
        [move] = set(re.findall(r"On m2, move these files aside as root:\n +(aside=.+)", printed))
        machines.run("m2", move)
        kill_up_at(stack, "s  turn authentication on")
        stack.up()
        assert rights(stack, machines) == RIGHTS

        machines.run("m1", "etcdctl user passwd patroni --interactive=false <<<other")
        assert "then set the password of patroni" in stack.attempt_operation("status").stdout
        machines.run("m1", "etcdctl auth disable")
        status = json.loads(stack.attempt_operation("status", "--json").stdout)["authentication"]
        assert (status["enabled"], status["other_users"]) == (False, ["stranger"])
        stack.up()
        running = processes(machines, *NAMES)
        stack.pulumi("config", "rm", "etcd-cluster:authentication")
        stack.up()
        assert (rights(stack, machines), processes(machines, *NAMES)) == (RIGHTS, running)
        stack.operation("status")


def test_a_foreign_snapshot_is_restored_also_after_an_abort_and_without_a_lost_host(tmp_path: Path) -> None:
    with cluster("foreign", tmp_path, is_old=True) as (stack, machines):
        machines.run("m1", f"{ENABLE_BY_HAND}{SNAPSHOT_AS_ROOT}")
        snapshot = str(former.shared_folder(machines) / "foreign.db")
        stack.configure(ON)
        stack.up()
        machines.run("m1", "etcdctl del foreign")

        run = stack.start_operation("restore", "--from", snapshot, "--yes")
        assert any("s  give patroni" in line for line in run.stderr)
        kill_tree(run)
        assert access.etcdctl(
            access.files_of(stack, "calico"), access.urls(machines)["m1"], "get", "foreign", "--command-timeout=2s"
        ).returncode
        restore(stack, "--abort")
        assert (machines.run("m1", "etcdctl get foreign"), rights(stack, machines)) == ("", RIGHTS)

        lab("machines", "--set", machines.name, "kill", "m3")
        proposal = restore(stack, "--from", snapshot, "--lost", "m3").stderr
        assert "Other users of the snapshot are deleted" in one_line(proposal)
        assert machines.run("m1", "etcdctl get foreign --print-value-only") == "value\n"
        assert (access.users(machines), rights(stack, machines)) == (USERS, RIGHTS)
        for user in ("root", "calico"):
            assert "authentication failed" in machines.attempt("m1", f"etcdctl --user {user}:theirs get a 2>&1").stdout

        machines.run("m1", "systemctl stop etcd")
        restore(stack, "--from", "m1", "--lost", "m3")
        assert rights(stack, machines) == RIGHTS


def test_a_new_stack_adopts_it_with_the_password_that_the_client_has(tmp_path: Path) -> None:
    with cluster("lost", tmp_path, **ON) as (lost, machines):
        config = ON | former.DEFAULTS_OF_LOST_STACK | {"adopt": lost.output("cluster_id")}
        new = Stack("access-found", tmp_path, machines.config("test", **config))
        new.secret("ssh.private_key", machines.key)
        assert "Set clients.patroni.password to the current password" in new.failed_up()
        new.secret("clients.patroni.password", (access.files_of(lost, "patroni") / "password").read_text())
        with access.writing_as_api_server(lost, machines):
            new.up()
        assert rights(lost, machines) == rights(new, machines) == RIGHTS
        new.forget()
        shutil.rmtree(PROJECT / ".recovery" / lost.name, ignore_errors=True)


def test_a_cluster_of_etcd_3_4_with_its_own_users_is_adopted(tmp_path: Path) -> None:
    with made("users") as machines:
        former.set_up_by_hand(machines)
        cluster_id, _ = former.former_members(machines)
        settings = {"quota": "3GiB", "election_timeout": "1500ms", "extra": {"initial-election-tick-advance": False}}
        stack = former.new_stack("access-users", machines, tmp_path, adopt=cluster_id, settings=settings)
        by_hand = ["user add root:theirs", "user grant-role root root", "role add pg"]
        by_hand += ["role grant-permission pg readwrite --prefix /service/"]
        by_hand += ["user add patroni:known", "user grant-role patroni pg", "auth enable"]
        for arguments in by_hand:
            former.former_etcdctl(machines, arguments)
        for arguments in former.printed_user_commands(stack.failed_up()):
            former.former_etcdctl(machines, f"--user root:theirs {arguments}")
        assert "has no key `authentication`" in stack.failed_up()
        stack.configure(ON | {"clients": {"apiserver": CLIENTS["apiserver"]}})
        assert "users that are not in the configuration: patroni." in stack.failed_up()
        stack.configure(ON)
        stack.secret("clients.patroni.password", "known")
        # All members and the former clients have one certificate, with the common name etcd.
        [release_user] = re.findall(r"etcdctl (role add \S+)", stack.failed_up())[:1]
        stack.configure({"clients": CLIENTS | {"patroni": {"access": CLIENTS["patroni"]["access"]}}})
        assert "revoke from patroni the role pg" in stack.pulumi("preview")
        with former.writing_as_before(machines):
            stack.up()
        stack.configure(ON)
        stack.secret("clients.patroni.password", "known")
        assert release_user in stack.failed_up()
        machines.run("m1", f"etcdctl {release_user}")
        stack.up()
        assert (access.users(machines), rights(stack, machines)) == (USERS, RIGHTS)
        stack.operation("status")
        stack.forget()


def test_a_client_with_hosts_can_log_in_after_each_change_of_its_password(tmp_path: Path) -> None:
    files = "--cacert ca.crt --cert client.crt --key client.key --endpoints $(cat endpoints)"
    login = f"cat password - <<<'' | /opt/etcd/current/bin/etcdctl {files} --user patroni get /service/a"
    on_hosts = {"hosts": {"m1": {}, "m2": {}}, "directory": "/etc/app", "timeout": "2s"}
    patroni = CLIENTS["patroni"] | on_hosts | {"check": "! cmp -s password /root/bad"}
    with cluster("password", tmp_path, authentication=True, clients=CLIENTS | {"patroni": patroni}) as (
        stack,
        machines,
    ):

        def passwords() -> list[str]:
            return [machines.run(name, f"cd /etc/app && {login} >/dev/null && cat password") for name in ("m1", "m2")]

        before = passwords()
        machines.run("m2", "printf s3cond >/root/bad")
        stack.secret("clients.patroni.password", "s3cond")
        printed = stack.failed_up()
        assert ("has its previous password in etcd again" in printed, passwords()) == (True, before)
        assert before[0] not in printed

        machines.run("m2", "rm /root/bad")
        stack.configure({"settings": {"log_level": "warn"}})
        printed = stack.up()
        before_password, _, after_password = printed.rpartition("s  set the password of patroni")
        assert "s  restart m" in before_password
        assert "restart m1 (to close open watches)" in after_password
        assert passwords() == ["s3cond"] * 2

        stack.configure({"clients": CLIENTS | {"patroni": patroni | {"gateway": False}}})
        stack.up()
        assert "password" not in machines.run("m2", "ls /etc/app")
        assert "authentication failed" in machines.attempt("m1", "etcdctl --user patroni:s3cond get a 2>&1").stdout
        assert rights(stack, machines) == RIGHTS
        stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
