"""The state of a stack is lost, and a new stack of the same name finds its hosts, its files and its backups."""

import re
import subprocess
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.members import named, set_members, voters
from tests.engine.helpers.restores import RUN_TIMER
from tests.engine.helpers.stack import PROJECT, Stack

NAME = "lost-state"
BACKUP = {"store": "/srv/shared/etcd", "restic": {"archive": ".cache/restic/restic.deb"}}
FILES = """
find /opt/etcd /etc/systemd/system /root ! -path '/opt/etcd/data/*' ! -path '/opt/etcd/backup/*' -type f 2>/dev/null |
  sort | xargs -r sha256sum
sha256sum /opt/etcd/backup/password /srv/shared/etcd/keys/* 2>/dev/null || true
"""
SAVE = re.compile(r"On m1, run as root:\n +(.+)\n +\d+\. Copy (\S+) from m1 to \./etcd\.db")
GIVE_UP_HOST = (
    "systemctl disable --now etcd && mv /opt/etcd/identity.json /opt/etcd/initial.yml /opt/etcd/data/member /root"
)


def local_files() -> dict[Path, bytes]:
    folders = [PROJECT / folder / NAME for folder in (".clients", ".recovery")]
    return {path: path.read_bytes() for folder in folders for path in folder.rglob("*") if path.is_file()}


def refusal(stack: Stack) -> str:
    return stack.failed_up().partition("Diagnostics:")[2]


@pytest.mark.soak
def test_a_new_stack_changes_nothing_of_the_lost_one_and_restores_its_backup_and_its_snapshot(
    machines: Machines, tmp_path: Path
) -> None:
    lab("restic")
    lost = Stack(NAME, tmp_path, machines.config("test", backup=BACKUP))
    lost.secret("ssh.private_key", machines.key)
    set_members(lost, machines, named("m1"))
    lost.up()
    machines.run("m1", "etcdctl put written by-the-lost-stack")
    lost.operation("backup")
    machines.run("m1", "etcdctl put later than-the-backup")
    password = lost.output("backup_password")

    def everything() -> tuple[dict[Path, bytes], list[str]]:
        return local_files(), [machines.run(name, FILES) for name in ("m1", "m2", "m3")]

    before = everything()
    new = Stack(NAME, tmp_path, machines.config("test"))  # it deletes the state. Without `backup`, `install` removes it
    new.secret("ssh.private_key", machines.key)
    assert refusal(new).count("belong to a cluster that another stack bootstrapped: m1.") == 1
    assert everything() == before
    new.configure({"backup": BACKUP})
    advice = refusal(new)
    assert "belong to a cluster that another stack bootstrapped: m1." in advice
    new.pulumi("destroy", "--yes", "--skip-preview")
    assert everything() == before

    [(save, saved)] = SAVE.findall(advice)
    machines.run("m1", f"{save} && cp {saved} /srv/shared")
    assert f"etcd-cluster restore --from ./etcd.db --stack {NAME}" in advice
    machines.run("m1", GIVE_UP_HOST)
    assert re.search(r"[Ss]et backup\.password to the password on their recovery page", refusal(new))
    assert local_files() == before[0]
    new.secret("backup.password", password)
    assert f"They are now in .recovery/{NAME}/clients-" in new.up()
    assert set(before[0].values()) - set(local_files().values()) == {
        before[0][PROJECT / ".recovery" / NAME / "recovery.md"]
    }
    assert password in (PROJECT / ".recovery" / NAME / "recovery.md").read_text()
    assert password not in new.pulumi("stack", "export") + new.file.read_text()
    for name in ("m1", "m2", "m3"):  # the empty cluster must not make the newest backup
        machines.run(name, RUN_TIMER)
    new.operation("restore", "--from", "latest", "--yes")
    read = [PROJECT / "lab/run", *new.output("etcdctl").split(), "get", "written", "--print-value-only"]
    assert subprocess.run(read, cwd=PROJECT, capture_output=True, text=True).stdout == "by-the-lost-stack\n"
    new.operation("restore", "--from", str(PROJECT / ".lab/machines" / machines.name / "shared/etcd.db"), "--yes")
    assert machines.run("m3", "etcdctl get later --print-value-only") == "than-the-backup\n"
    assert voters(machines) == ["m1", "m2", "m3"]
    new.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    new.forget()
