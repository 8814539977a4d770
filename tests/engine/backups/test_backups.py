"""Backups of a cluster on an SFTP server, from the configuration to the store."""

import json
import os
import re
import shutil
import signal
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.members import processes
from tests.engine.helpers.restores import RUN_TIMER, lose_and_restore_everything, on_all
from tests.engine.helpers.sftp_store import CREATE_USER, STORE
from tests.engine.helpers.stack import PROJECT, Stack
from tests.engine.helpers.writes import writing
from tests.helpers.wrapping import one_line

MEMBERS = ("m1", "m2", "m3")
UNITS = "/etc/systemd/system"
PLACES = f"/opt/etcd/backup* {UNITS}/{{,timers.target.wants/}}etcd-{{backup,drill}}*"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Three machines for members, and one for the store."""
    lab("restic")
    with made("backups", 4) as those:
        those.run(STORE, CREATE_USER)
        yield those


@pytest.fixture(scope="module")
def backup(machines: Machines) -> dict[str, Any]:
    """The configuration of the backups, without the login."""
    store = machines.machines[-1]
    return {
        "store": f"sftp:keeper@{store['address']}:/home/keeper/etcd",
        "host_key": store["host_key"],
        "restic": {"archive": ".cache/restic/restic.deb"},
    }


@pytest.fixture(scope="module")
def stack(machines: Machines, backup: dict[str, Any], tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """A cluster with backups. The timer of each member has run once."""
    members = replace(machines, machines=machines.machines[:-1])
    stack = Stack("backups", tmp_path_factory.mktemp("backups"), members.config("test", backup=backup))
    keys = {"ssh.private_key": machines.key, "backup.credentials": machines.run(STORE, "cat /root/keeper")}
    for path, key in keys.items():
        stack.secret(path, "\ufeff" + key.replace("\n", "\r\n"))  # as an editor on Windows saves it
    stack.up()
    for member in MEMBERS:
        machines.run(member, RUN_TIMER)
    yield stack
    stack.forget()


def listed(machines: Machines, member: str) -> list[dict[str, Any]]:
    """The backups in the store, as this member sees them."""
    entries: list[dict[str, Any]] = json.loads(machines.run(member, "/opt/etcd/backup/bin/list"))
    return entries


def test_one_member_makes_the_backup_and_all_members_see_it(stack: Stack, machines: Machines) -> None:
    [entry] = listed(machines, "m1")
    assert entry["member"] in MEMBERS
    assert entry["cluster_id"] == stack.output("cluster_id")
    assert listed(machines, "m3") == [entry]
    machines.run("m3", "systemctl is-active etcd-backup.timer")


def test_a_second_run_changes_nothing(stack: Stack) -> None:
    stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")


def test_no_secret_is_readable_on_the_host_or_in_the_state(stack: Stack, machines: Machines) -> None:
    password = stack.output("backup_password")
    assert machines.run("m1", "cat /opt/etcd/backup/password").strip() == password
    assert password not in stack.pulumi("stack", "export")
    report = stack.operation("report").stdout
    assert '"kind": "ssh"' in report
    assert not [word for word in (password, "keeper", machines.machines[0]["address"]) if word in report]
    machines.run("m1", "! su admin -c 'ls /opt/etcd/backup' 2>/dev/null")


def refuse_a_wrong_login_and_keep_the_previous_one(stack: Stack, machines: Machines) -> None:
    before = stack.file.read_text()
    stack.secret("backup.credentials", machines.key)
    refused = stack.run("up", "--yes", "--skip-preview")
    assert refused.code != 0
    assert "the backup store refuses backup.credentials: " in refused.text
    assert (
        "the backup store of the configuration cannot be used, so the backups of this host were not changed"
        in refused.text
    )
    assert len(listed(machines, "m1")) == 1
    stack.file.write_text(before)


def change_the_schedule_while_the_store_is_away(stack: Stack, machines: Machines) -> None:
    machines.run(STORE, "mv /home/keeper/.ssh /home/keeper/away")
    stack.set_key("backup.every", "1h")
    assert "warning: this host cannot use the backup store now" in stack.up()
    assert "EVERY=3600\n" in machines.run("m2", "cat /opt/etcd/backup/settings")
    machines.run(STORE, "mv /home/keeper/away /home/keeper/.ssh")


def remove_the_backups_from_the_hosts_but_not_from_the_store(stack: Stack, machines: Machines) -> None:
    before = stack.file.read_text()
    written = yaml.safe_load(before)
    del written["config"]["etcd-cluster:backup"]
    stack.file.write_text(yaml.safe_dump(written))
    stack.up()
    assert "backup_password" not in stack.outputs()
    for member in MEMBERS:
        assert machines.run(member, f"bash -O nullglob -c 'echo {PLACES}'").split() == []
    stack.file.write_text(before)
    stack.up()
    assert len(listed(machines, "m2")) == 1


@pytest.mark.soak
def test_no_change_of_the_configuration_loses_a_backup(stack: Stack, machines: Machines) -> None:
    refuse_a_wrong_login_and_keep_the_previous_one(stack, machines)
    change_the_schedule_while_the_store_is_away(stack, machines)
    remove_the_backups_from_the_hosts_but_not_from_the_store(stack, machines)


def test_the_commands_make_list_and_test_a_backup(stack: Stack, machines: Machines) -> None:
    made_now = json.loads(stack.attempt_operation("backup", "--json").stdout)
    assert made_now == listed(machines, "m1")[0]
    tested = stack.attempt_operation("drill", made_now["id"])
    assert tested.stdout.startswith(f"the drill of backup {made_now['id']} on {made_now['member']} passed"), tested
    newest, *_ = json.loads(stack.attempt_operation("backups", "--json").stdout)
    assert (newest["id"], newest["drill"]["ended"]) == (made_now["id"], "passed")


@pytest.mark.soak
def test_after_the_store_has_changed_a_file_the_damage_is_named_and_the_next_backup_is_whole(
    stack: Stack, machines: Machines
) -> None:
    machines.run("m1", "for key in $(seq 12); do head -c 700k /dev/urandom | base64 | etcdctl put large/$key; done")
    previous = json.loads(machines.run("m1", "/opt/etcd/backup/bin/backup now"))
    file = machines.run(STORE, "cd /home/keeper/etcd && ls -S data/*/* | head -n 1").strip()
    machines.run(STORE, f"dd if=/dev/zero of=/home/keeper/etcd/{file} bs=1M seek=1 count=6 conv=notrunc 2>&1")

    made_now = json.loads(stack.attempt_operation("backup", "m2", "--json").stdout)
    tested = stack.attempt_operation("drill")
    assert re.match(f"the drill of backup {made_now['id']} on m. passed", tested.stdout), tested
    assert "m2: the last backup ended with a problem" in stack.attempt_operation("status").stdout
    assert f"the backup store was damaged: {file} was changed" in machines.run("m2", "/opt/etcd/backup/bin/state")
    assert machines.run("m2", f"/opt/etcd/backup/bin/forget {previous['id']}").endswith(f"deleted: {previous['id']}\n")
    machines.run("m1", "etcdctl del --prefix large/")


@pytest.mark.soak
def test_the_newest_backup_is_restored(stack: Stack, machines: Machines, tmp_path: Path) -> None:
    lose_and_restore_everything(stack, machines, tmp_path)


@pytest.mark.soak
def test_a_second_stack_rehearses_a_recovery_and_changes_no_file_in_the_store(
    stack: Stack, machines: Machines, backup: dict[str, Any], tmp_path: Path
) -> None:
    timers = "etcd-backup.timer etcd-drill.timer"
    on_all(machines, f"systemctl stop {timers} etcd-backup etcd-drill")
    machines.run("m1", "etcdctl put written by-production")
    newest = json.loads(machines.run("m1", "/opt/etcd/backup/bin/backup now"))["id"]
    machines.run("m1", "/opt/etcd/backup/bin/drill due")
    assert "a drill of this cluster passed" in machines.run("m2", "/opt/etcd/backup/bin/drill due 2>&1")
    files = "find /home/keeper/etcd -printf '%p %T@\\n' | sort"  # a lock changes the time of its directory
    before = machines.run(STORE, files)

    alone = replace(machines, machines=machines.machines[-1:])
    rehearsal = Stack("rehearsal", tmp_path, alone.config("test", backup=backup | {"read_only": True}))
    rehearsal.secret("ssh.private_key", machines.key)
    rehearsal.secret("backup.credentials", machines.run(STORE, "cat /root/keeper"))
    rehearsal.secret("backup.password", stack.output("backup_password"))
    assert "backup.read_only is set, so this cluster makes no backups" in rehearsal.up()
    proposal = rehearsal.operation("restore", "--from", "latest", "--yes").stderr
    assert f"from backup {newest}" in one_line(proposal)
    assert machines.run(STORE, "etcdctl get written --print-value-only") == "by-production\n"
    machines.run(STORE, RUN_TIMER)
    assert json.loads(machines.run(STORE, "/opt/etcd/backup/bin/drill"))["ended"] == "passed"
    assert rehearsal.attempt_operation("backup").returncode == 3
    assert "no last backup" not in rehearsal.pulumi("destroy", "--yes", "--skip-preview")
    rehearsal.forget()

    assert machines.run(STORE, files) == before
    on_all(machines, f"systemctl start {timers}")


def test_an_interrupted_backup_leaves_nothing_on_the_host(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "systemctl stop etcd-backup.timer etcd-backup")  # they run the same program
    machines.run("m1", "systemd-run --collect --unit=holder flock /run/etcd-maintenance.lock sleep 120; sleep 1")
    with stack.start_operation("backup", "m1") as run:
        assert run.stderr
        assert any("waiting: another backup" in line for line in run.stderr)
        os.killpg(run.pid, signal.SIGINT)
        assert "Run the command again" in run.stderr.read()
        assert run.wait() == 130
    # The program first removes its lock from the store, with the lowest priority. The host gives it 30 s for that.
    machines.run("m1", "timeout 40 sh -c 'while pgrep -af backup/[b]in || ls -d /run/etcd-backup.*; do sleep 1; done'")
    machines.run("m1", "systemctl stop holder")


@pytest.mark.soak
def test_failed_backups_are_warnings_in_status_and_up_and_change_nothing(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "systemctl stop etcd-backup.timer etcd-backup")  # the warning must begin with m2
    machines.run(STORE, "mv /home/keeper/.ssh /home/keeper/away")
    machines.run("m2", "! /opt/etcd/backup/bin/backup")
    status = stack.attempt_operation("status")
    assert (status.returncode, stack.attempt_operation("status", "--strict").returncode) == (0, 4)
    assert re.search(r"need attention:\s+- m2.*: the last backup failed", status.stdout), status.stdout
    for command in (("preview",), ("up", "--yes", "--skip-preview")):
        assert re.search("m2.*: the last backup failed", stack.pulumi(*command, "--expect-no-changes"))
    machines.run(STORE, "mv /home/keeper/away /home/keeper/.ssh")


@pytest.mark.soak
def test_a_deleted_prefix_comes_back_while_a_client_writes(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "for n in 1 2 3; do head -c 300000 /dev/urandom | etcdctl put /shop/$n; done")
    read = "etcdctl get --prefix /shop/ | sha256sum"
    before = machines.run("m1", read), processes(machines, *MEMBERS)
    machines.run("m2", "/opt/etcd/backup/bin/backup now")
    machines.run("m1", "etcdctl del /shop/1 /shop/3")
    with writing(stack) as writer:
        done = stack.operation("restore-keys", "--from", "latest", "/shop/", "--yes")
        assert writer.finish().everyone.failed == 0
    assert "2 keys were written, and read back" in done.stdout
    assert (machines.run("m1", read), processes(machines, *MEMBERS)) == before
    gone = "while [ -e /opt/etcd/key-source ] || ls -d /run/etcd-keys-sandbox; do sleep 0.2; done"
    for member in MEMBERS:
        machines.run(member, f"timeout 30 sh -c '{gone}'")


@pytest.mark.soak
def test_a_preview_says_what_changes_and_the_run_ends_with_its_result(stack: Stack, machines: Machines) -> None:
    stack.up()
    stack.configure({"settings": {"quota": "3GiB"}, "client_networks": ["10.77.0.0/16"], "clients": {"billing": {}}})
    stack.set_key("backup.every", "2h")
    secrets = [machines.key, machines.run(STORE, "cat /root/keeper")]
    previews = [stack.pulumi("preview"), stack.in_terminal("preview"), stack.operation("preview", "--markdown").stdout]
    for printed in previews:
        for row in (
            r"settings.quota\W+2GiB -> 3GiB",
            r"client_networks\W+\(all\) -> 10.77.0.0/16",
            r"clients.billing\W+added, may read and write all keys",
            r"backup.every\W+\w+ -> 2h",
            r"restart m1 \(because of settings.quota\)",
        ):
            assert re.search(row, printed), printed
        assert printed.rindex("are locked out") > printed.rindex("keeps its quorum"), "the caution comes last"
        assert [key for key in secrets if key.splitlines()[2] in printed] == []
    assert max(map(len, previews[0].partition("    changes:")[2].splitlines())) <= 100
    done = stack.up()
    end = "\n".join(done.splitlines()[-15:])
    assert re.search(r"(?s)Changed: .*settings.quota.*Done: .*restart m1.*Now: 3 of 3 members healthy", end), end
    [cluster] = json.loads(stack.operation("preview", "--json").stdout)["clusters"]
    assert (cluster["changes"], cluster["plan"]) == ([], ["nothing to change"])


def refuse_a_destroy_without_the_required_last_backup(stack: Stack, machines: Machines) -> None:
    stack.set_key("backup.before_destroy", "required")
    stack.up()
    for member in MEMBERS:
        machines.run(member, "systemctl stop etcd")
    refused = stack.run("destroy", "--yes", "--skip-preview")
    for member in MEMBERS:
        machines.run(member, "systemctl start --no-block etcd")
    assert refused.code != 0
    assert "test has no last backup: no member answers." in refused.text
    assert f"Fix the cause, then run 'pulumi destroy --stack {stack.name}' again." in one_line(refused.text)
    assert "test-rollout deleting" not in refused.text
    machines.run("m1", "timeout 60 sh -c 'until etcdctl endpoint health; do sleep 1; done' 2>&1")


def destroy_with_a_backup_in_the_store_and_a_snapshot_on_this_machine(stack: Stack, machines: Machines) -> None:
    kept, password = PROJECT / ".recovery" / stack.name, stack.output("backup_password")
    shutil.rmtree(kept)
    text = stack.pulumi("destroy", "--yes", "--skip-preview").partition("Diagnostics:")[2]
    [last] = re.findall("the backup store has the last backup: ([0-9a-f]{8})", text)
    machines.run(STORE, f"ls /home/keeper/etcd/snapshots/{last}*")
    page, snapshot = sorted(kept.iterdir(), key=lambda path: path.suffix == ".db")
    assert str(snapshot.relative_to(PROJECT)) in text
    assert str(page.relative_to(PROJECT)) in text
    assert password in page.read_text()
    shutil.rmtree(kept)


def test_a_cluster_is_destroyed_only_after_its_last_backup(stack: Stack, machines: Machines) -> None:
    refuse_a_destroy_without_the_required_last_backup(stack, machines)
    destroy_with_a_backup_in_the_store_and_a_snapshot_on_this_machine(stack, machines)
