"""`restore` after each kind of loss, as an administrator runs it."""

import json
import re
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.members import example, fresh, named, set_members, voters
from tests.engine.helpers.restores import (
    LOSE_DATA,
    MEMBERS,
    RESTORE_COMMAND,
    SECONDS,
    check_loss,
    client,
    lose_and_restore_everything,
    on_all,
    restore,
    run_printed,
)
from tests.engine.helpers.s3_store import start_s3
from tests.engine.helpers.stack import PROJECT, Stack, kill_tree
from tests.helpers.wrapping import one_line

STORE = "m4"
RESTIC = {"archive": ".cache/restic/restic.deb"}
COPY_DATA = "systemctl kill -s STOP etcd; cp -a /opt/etcd/data/member /root/older; systemctl kill -s CONT etcd"
# A restored cluster has no backup yet, so a timer would make one at any moment, and `latest` would be another backup.
NO_TIMER = """
mkdir -p /run/systemd/system/etcd-backup.service.d
printf '[Unit]\\nConditionPathExists=/never\\n' >/run/systemd/system/etcd-backup.service.d/never.conf
"""
AGAIN = ("restore", "--from", "m1", "--again")
LOCK = "/run/etcd-operations.lock"
# Holds up the next script that changes the host, after this condition has become true.
HOLD_UP = (
    "systemd-run --quiet --collect --unit=hold-up "
    f"bash -c 'until {{condition}}; do sleep 0.02; done; flock {LOCK} sleep 60'"
)
REFUSES = """
mkdir -p /run/systemd/system/etcd.service.d
cat >/run/systemd/system/etcd.service.d/refuses.conf <<END
[Service]
ExecStartPre=+/bin/sh -c "! grep -qx heartbeat-interval:.150 /opt/etcd/current/cfg/etcd.yml"
RestartSec=500ms
END
systemctl daemon-reload
"""
# Restored data lack this file, so etcd starts only with the data that it has now.
ONLY_THESE_DATA = """
runuser -u etcd -- touch /opt/etcd/data/member/these
mkdir -p /run/systemd/system/etcd.service.d
printf '[Service]\\nExecStartPre=test -e /opt/etcd/data/member/these\\nRestartSec=2s\\n' \\
  >/run/systemd/system/etcd.service.d/refuses.conf
systemctl daemon-reload
"""
STARTS_AGAIN = "rm /run/systemd/system/etcd.service.d/refuses.conf; systemctl daemon-reload"
FILES = "cd /opt/etcd; readlink current proved; cat identity.json initial.yml firewall.nft cfg/etcd.yml; ls . data"
# First ends the scripts of the killed run, which wait for the lock. Then what still waits for its condition.
LET_GO = (
    f"kill -KILL $(find /proc/[0-9]*/fd -lname {LOCK} | cut -d/ -f3 | sort -u) 2>/dev/null; "
    "systemctl stop hold-up 2>/dev/null || true"
)


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Three machines for members, and one for the store, which is a member at the end."""
    lab("restic")
    with made("restore", 4) as those:
        on_all(those, NO_TIMER)
        yield those


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """One cluster for all tests of this module."""
    backup = {"store": "/srv/shared/etcd", "restic": RESTIC}
    stack = Stack("restore", tmp_path_factory.mktemp("restore"), machines.config("test", backup=backup))
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named(*MEMBERS))
    stack.up()
    yield stack
    stack.forget()
    shutil.rmtree(PROJECT / ".recovery" / stack.name, ignore_errors=True)


@pytest.mark.soak
def test_a_cluster_that_lost_all_data_is_restored_from_a_directory(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    lose_and_restore_everything(stack, machines, tmp_path)


def value(machines: Machines, key: str) -> str:
    return machines.run("m2", f"etcdctl get {key} --print-value-only").strip()


def kill_restore(stack: Stack, machines: Machines, reached: str, *arguments: str) -> None:
    """Starts a restore, and kills it when this condition is true on m1."""
    process = stack.start_operation(*arguments, "--yes")
    try:
        machines.run("m1", f"timeout 60 bash -c 'until {reached}; do sleep 0.1; done' >/dev/null 2>&1")
    finally:
        kill_tree(process)
        on_all(machines, LET_GO)


@pytest.mark.soak
def test_a_restore_after_a_failed_change_can_be_given_up_and_can_be_finished(stack: Stack, machines: Machines) -> None:
    on_all(machines, REFUSES)
    stack.configure({"settings": {"heartbeat_interval": "150ms"}})
    assert "and is healthy again" in stack.run("up", "--yes", "--skip-preview").text
    backup = json.loads(stack.operation("backup", "--json").stdout)["id"]
    machines.run("m1", "etcdctl put later written")
    before = [machines.run(name, FILES) for name in MEMBERS]
    spread = ("restore", "--from", backup, "--as-configured")
    crashes = "test -e /opt/etcd/restore/begun.json && systemctl show -p SubState etcd | grep auto-restart"

    kill_restore(stack, machines, crashes, *spread)
    assert f"etcd-cluster restore --abort --stack {stack.name}" in stack.attempt_operation("status").stdout
    other = stack.attempt_operation("restore", "--from", "m2", "--yes")
    assert (other.returncode, f"from backup {backup[:8]}" in one_line(other.stderr)) == (3, True), other.stderr
    assert stack.attempt_operation("vacate", "m1").returncode == 3
    assert json.loads(restore(stack, "--abort", "--json").stdout)["healthy"]
    assert [machines.run(name, FILES) for name in MEMBERS] == before
    assert value(machines, "later") == "written"

    kill_restore(stack, machines, crashes, *spread)
    on_all(machines, "rm -r /opt/etcd/restore/undo")  # as the second release has left it
    finished = one_line(restore(stack, "--from", backup).stdout)
    assert "The last good file set runs on m1, m2, m3" in finished
    assert f"The source is backup {backup[:8]}" in finished
    assert value(machines, "later") == ""

    assert "The last good file set starts on m1, m2, m3" in one_line(restore(stack, "--again").stderr)
    on_all(machines, STARTS_AGAIN)
    stack.configure({"settings": {}})
    stack.up()


@pytest.mark.soak
def test_latest_is_the_backup_made_last_after_all_hosts_went_back_to_older_disks(
    stack: Stack, machines: Machines
) -> None:
    on_all(machines, COPY_DATA)
    machines.run("m1", "for number in {1..30}; do etcdctl put first/$number x; done")
    earlier = json.loads(stack.operation("backup", "--json").stdout)["id"][:8]
    on_all(machines, f"{LOSE_DATA}; systemctl stop etcd; mv /root/older /opt/etcd/data/member")
    on_all(machines, "systemctl start etcd")
    machines.run("m1", "etcdctl put second written")
    last = json.loads(stack.operation("backup", "--json").stdout)["id"][:8]

    question = restore(stack, "--from", "latest").stderr
    assert f"Restore of test in the stack {stack.name} from backup {last}" in question
    assert f"Time and revision of the backups disagree: backup {earlier}" in question
    assert value(machines, "second") == "written"


@pytest.mark.soak
def test_a_restore_whose_members_do_not_start_is_given_up_without_a_loss(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "etcdctl --endpoints https://127.0.0.1:2379 snapshot save /srv/shared/earlier.db")
    machines.run("m1", "etcdctl put after the-snapshot")
    before = [machines.run(name, FILES) for name in MEMBERS]
    on_all(machines, ONLY_THESE_DATA)
    file = str(PROJECT / ".lab/machines" / machines.name / "shared/earlier.db")
    failed = stack.attempt_operation("restore", "--from", file, "--yes")
    abort = f"etcd-cluster restore --abort --stack {stack.name}"
    assert (failed.returncode, abort in failed.stderr) == (1, True), failed.stderr
    run_printed(stack, abort)
    on_all(machines, STARTS_AGAIN)
    assert [machines.run(name, FILES) for name in MEMBERS] == before
    assert lab("run", *stack.output("etcdctl").split(), "get", "after", "--print-value-only") == "the-snapshot\n"


def test_a_cluster_that_lost_all_data_is_restored_from_an_s3_server(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    address = machines.machines[-1]["address"]
    stack.configure({"backup": start_s3(machines, STORE, address) | {"restic": RESTIC}})
    stack.secret("backup.credentials", "key:secret")
    stack.up()
    lose_and_restore_everything(stack, machines, tmp_path)


def kill_a_restore_and_refuse_other_changes(
    stack: Stack, machines: Machines, *, held: Sequence[str], condition: str, reached: str
) -> None:
    """Holds a restore up on the hosts `held` when `condition` is true there. Kills it when `reached` is true on m1."""
    for name in held:
        machines.run(name, HOLD_UP.format(condition=condition))
    kill_restore(stack, machines, reached, *AGAIN)
    refused = stack.failed_up()
    assert "the restore of test is not finished on m" in refused
    assert f"etcd-cluster restore --finish --stack {stack.name}" in refused


def kill_before_m3_stops(stack: Stack, machines: Machines) -> None:
    prepared, stopped = "test -e /opt/etcd/restore/prepared.json", "! systemctl is-active etcd"
    kill_a_restore_and_refuse_other_changes(stack, machines, held=["m3"], condition=prepared, reached=stopped)


def kill_while_m3_has_its_previous_data(stack: Stack, machines: Machines) -> None:
    begun, moved = "test -e /opt/etcd/restore/begun.json", "! ls -d /opt/etcd/data/restored-*"
    kill_a_restore_and_refuse_other_changes(stack, machines, held=["m3"], condition=begun, reached=moved)


def kill_before_clients_may_connect(stack: Stack, machines: Machines) -> None:
    started = "systemctl is-active etcd"
    kill_a_restore_and_refuse_other_changes(stack, machines, held=MEMBERS, condition=started, reached=started)


def finish_with_the_same_command(stack: Stack, machines: Machines) -> None:
    done = restore(stack, *AGAIN[1:])
    assert "a restore of test from the data of m1 is not finished. Continuing it" in done.stderr
    assert voters(machines) == [*MEMBERS]
    stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")


@pytest.mark.soak
def test_a_killed_restore_blocks_other_changes_until_it_is_finished(stack: Stack, machines: Machines) -> None:
    kill_before_m3_stops(stack, machines)
    kill_while_m3_has_its_previous_data(stack, machines)
    kill_before_clients_may_connect(stack, machines)
    finish_with_the_same_command(stack, machines)


def continue_with_the_member_that_is_left(stack: Stack, machines: Machines, tmp_path: Path) -> None:
    with client(stack, tmp_path) as writing:
        writing.write_more()
        lab("machines", "kill", "m2", "m3", "--set", machines.name)
        writing.writer.wait(SECONDS)
    texts = [stack.attempt_operation("status").stdout, stack.pulumi("preview"), stack.failed_up()]
    [command] = {found for text in texts for found in RESTORE_COMMAND.findall(text)}
    assert all(command in text for text in texts)
    check_loss(run_printed(stack, command).stderr, machines, writing)
    assert voters(machines) == ["m1"]


def join_a_returned_host_without_its_previous_data(stack: Stack, machines: Machines) -> None:
    """Another host replaces the second lost one."""
    lab("machines", "start", "m2", "--set", machines.name)
    set_members(stack, machines, example("replace-lost-host"))
    refused = stack.run("up", "--yes", "--skip-preview")
    assert refused.code != 0
    assert "the data on m2 is from before the restore of this cluster" in refused.text
    advice = one_line(refused.text)
    assert "1. On m2, run as root: systemctl disable --now etcd 2. On m2, move these files aside as root:" in advice
    assert "for f in /opt/etcd/data/member /opt/etcd/identity.json; do" in advice
    machines.run("m2", "systemctl disable --now etcd && mv /opt/etcd/data/member /opt/etcd/identity.json /root")
    addresses = ",".join(f"https://{one['address']}:2379" for one in machines.machines if one["name"] != "m3")
    assert re.findall(r"has these endpoints:\n +(\S+)", stack.up().partition("Diagnostics:")[2]) == [addresses]
    assert voters(machines) == ["m1", "m2", "m4"]


def bring_back_two_reinstalled_hosts(stack: Stack, machines: Machines) -> None:
    """One of them has a new key, and one its previous key."""
    machines.run("m1", "etcdctl put before reinstallation")
    lab("machines", "wipe", "m2", "--new-host-key", "--set", machines.name)
    lab("machines", "wipe", "m4", "--set", machines.name)
    set_members(stack, fresh(machines), example("replace-lost-host"))
    [command] = set(RESTORE_COMMAND.findall(stack.run("preview").text))
    assert command.endswith(f"etcd-cluster restore --from m1 --stack {stack.name}")
    done = run_printed(stack, command)  # only the configuration file has the new key
    assert "The cluster does not have m2, m4 now.\nIn the project directory, run:\n  pulumi up --stack " in done.stdout
    stack.up()
    assert voters(machines) == ["m1", "m2", "m4"]
    assert value(machines, "before") == "reinstallation"


@pytest.mark.soak
def test_the_printed_commands_bring_back_a_cluster_after_lost_and_after_reinstalled_hosts(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    continue_with_the_member_that_is_left(stack, machines, tmp_path)
    join_a_returned_host_without_its_previous_data(stack, machines)
    bring_back_two_reinstalled_hosts(stack, machines)
