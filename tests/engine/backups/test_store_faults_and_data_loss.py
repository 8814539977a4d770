"""One cluster with backups meets rare faults, and is then destroyed by mistake. m3 has a read-only /usr."""

import base64
import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.members import wait_until
from tests.engine.helpers.sftp_store import CREATE_USER, REPOSITORY, STORE, stack_with_store
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

MEMBERS = ("m1", "m2", "m3")
ETCDCTL = "/opt/etcd/current/settings/etcdctl"
READ_ONLY_USR = "mount --rbind /usr /usr && mount -o remount,bind,ro /usr"
PAUSE = "/run/systemd/system/etcd.service.d"
UNITS = "/etc/systemd/system"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    lab("restic", "14")
    with made("waysback", 4) as those:
        those.run(STORE, CREATE_USER)
        those.run("m3", READ_ONLY_USR)
        yield those


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    stack = stack_with_store("waysback", tmp_path_factory.mktemp("waysback"), machines)
    stack.secret("ssh.private_key", machines.key)
    stack.secret("backup.credentials", machines.run(STORE, "cat /root/keeper"))
    assert re.search(f"m3: /usr/local/bin is read-only.*\\s+Where .* use {ETCDCTL}", stack.up())
    for name in MEMBERS:
        machines.run(name, "systemctl stop etcd-backup.timer etcd-backup")
    machines.run("m3", f"for n in $(seq 20); do printf %050000d | {ETCDCTL} put /shop/$n; done")
    yield stack
    stack.forget()


def status(stack: Stack) -> str:
    return one_line(stack.attempt_operation("status").stdout)


def back_up(machines: Machines) -> None:
    machines.run("m1", "/opt/etcd/backup/bin/backup now")


def wait_for_end_of_etcd(machines: Machines, name: str) -> None:
    wait_until("etcd ends", lambda: "auto-restart" in machines.run(name, "systemctl show etcd -P SubState"))


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ("", "the backup store has no repository"),
        ("/config", "If it was moved, or you have a copy, put it back"),
        ("/keys", "If the files in keys/ are lost, put them back from a copy of the store"),
        ("/snapshots", "the store does not have the newest backup"),
    ],
)
def test_status_misses_what_the_store_has_lost(stack: Stack, machines: Machines, files: str, message: str) -> None:
    back_up(machines)
    machines.run(STORE, f"mv {REPOSITORY}{files} /root/away")
    done = stack.attempt_operation("status", "--strict")
    machines.run(STORE, f"mv /root/away {REPOSITORY}{files}")
    assert done.returncode == 4
    assert message in one_line(done.stdout)
    assert "newest backup: not " in done.stdout


def force_command(machines: Machines, command: str) -> None:
    """Replaces the SFTP server of the store."""
    machines.run(STORE, f"""sed 's/^/command="{command}" /' /root/keeper.pub >/home/keeper/.ssh/authorized_keys""")


def test_status_ends_although_the_store_is_silent(stack: Stack, machines: Machines) -> None:
    force_command(machines, "sleep 600")
    printed = status(stack)
    force_command(machines, "internal-sftp")
    assert "newest backup: not checked" in printed


def test_a_store_that_forbids_deleting_is_named_until_it_allows_that(stack: Stack, machines: Machines) -> None:
    force_command(machines, "internal-sftp -P remove")
    stack.operation("backup", "m1")
    force_command(machines, "internal-sftp")
    assert "the backup store forbids deleting" in status(stack)
    back_up(machines)
    assert "need attention" not in status(stack)


def test_the_advice_leads_from_an_empty_journal_to_the_rebuild_of_a_truncated_database(
    stack: Stack, machines: Machines
) -> None:
    storage = "printf '[Journal]\\nStorage={}\\n' >/etc/systemd/journald.conf.d/zz.conf"
    storage = f"mkdir -p /etc/systemd/journald.conf.d && {storage} && systemctl restart systemd-journald"
    machines.run("m2", storage.format("none"))
    machines.run("m2", "systemctl stop etcd && truncate -s 40960 /opt/etcd/data/member/snap/db")
    # With a long pause between two starts, `status` never meets one.
    machines.run("m2", f"mkdir -p {PAUSE} && printf '[Service]\\nRestartSec=1h\\n' >{PAUSE}/pause.conf")
    machines.run("m2", "systemctl daemon-reload && systemctl start --no-block etcd")
    wait_for_end_of_etcd(machines, "m2")
    printed = status(stack)
    assert "the journal is empty" in printed
    assert "the cause that the journal shows" not in printed

    machines.run("m2", f"{storage.format('auto')} && systemctl stop etcd && systemctl start --no-block etcd")
    wait_for_end_of_etcd(machines, "m2")
    machines.run("m2", f"rm -r {PAUSE} && systemctl daemon-reload && journalctl --sync")
    assert "etcd-cluster:members.m2.rebuild 1" in status(stack)
    stack.set_key("members.m2.rebuild", "1")
    stack.up()
    stack.operation("status")


def test_a_removed_member_is_not_the_advised_source_of_a_restore(stack: Stack, machines: Machines) -> None:
    wait_until(
        "m1 is removed",  # etcd refuses that in the first seconds of a connection
        lambda: (
            not machines.attempt(
                "m2", "etcdctl member remove $(etcdctl member list | grep m1, | cut -d, -f1)"
            ).returncode
        ),
    )
    wait_for_end_of_etcd(machines, "m1")
    for name in ("m2", "m3"):
        machines.run(name, "systemctl stop etcd")
    machines.run("m2", "systemctl start --no-block etcd")  # without quorum, it does not answer clients
    machines.run("m3", "mv /opt/etcd/data/member /root/member")
    printed = status(stack)
    machines.run("m3", "mv /root/member /opt/etcd/data/member && systemctl start --no-block etcd")
    machines.run("m2", "systemctl start etcd")
    stack.up()
    assert set(re.findall(r"restore --from (\w+)", printed)) == {"m2"}, printed


def destroy_and_keep_only_data(stack: Stack, machines: Machines) -> dict[str, str]:
    """The newest directory that the run names for each member."""
    machines.run("m2", READ_ONLY_USR)  # this host has the link
    printed = stack.pulumi("destroy", "--yes", "--skip-preview").partition("Diagnostics:")[2]
    assert "m2: remove the link /usr/local/bin/etcdctl by hand" in printed
    for name in MEMBERS:
        assert machines.run(name, "find /opt/etcd -name '*.key' -o -name password") == ""
    return dict(re.findall(r"(m\d): its data stays on .* (\S+)\. 'etcd-cluster help troubleshooting'", printed))


def leave_timers(machines: Machines) -> None:
    for name, comment in (("etcd-metrics", "# Put here by etcd-cluster"), ("etcd-snapshot", "")):
        timer = f"{comment}\n[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target"
        machines.run("m1", f"echo '{timer}' >{UNITS}/{name}.timer && systemctl enable {name}.timer")


def test_the_manual_brings_a_destroyed_cluster_back(stack: Stack, machines: Machines, tmp_path: Path) -> None:
    page = (PROJECT / "docs/troubleshooting.md").read_text().partition("## The wrong stack was destroyed")[2]
    show_revision, copy, restore = re.findall(r"```\n +(.*)\n +```", page)[:3]
    password = stack.output("backup_password")
    machines.run("m1", "systemctl stop etcd")
    machines.run("m3", f"{ETCDCTL} put last write")
    archives = destroy_and_keep_only_data(stack, machines)
    assert sorted(archives) == list(MEMBERS)
    leave_timers(machines)

    assert password in (PROJECT / ".recovery" / stack.name / "recovery.md").read_text()
    stack.secret("backup.password", password)
    printed = stack.up()
    assert re.search(f"a new cluster starts empty, .*{archives['m3']}", printed)
    assert "systemctl disable --now etcd-snapshot.timer" in printed
    assert "etcd-metrics" not in machines.run("m1", f"ls -R {UNITS}")

    def on_host(name: str, command: str) -> str:
        return machines.run(name, command.replace("/opt/etcd/data/left-DATE", archives[name]))

    newest = max(MEMBERS, key=lambda name: json.loads(on_host(name, show_revision))["revision"])
    read = copy.removeprefix("ssh root@db2 ").removesuffix(" >etcd.db")
    (tmp_path / "etcd.db").write_bytes(base64.b64decode(on_host(newest, f"{read} | base64")))
    _, *arguments = restore.removesuffix(" --stack production").replace("./", f"{tmp_path}/").split()
    stack.operation(*arguments, "--yes")
    assert machines.run("m1", "etcdctl get last --print-value-only") == "write\n"
    stack.operation("status")
