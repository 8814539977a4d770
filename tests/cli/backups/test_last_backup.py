"""The last backup before `pulumi destroy`, with a real SSH server, real shells and a stand-in for etcdctl."""

import asyncio
import hashlib
import json
from collections.abc import AsyncGenerator, Callable
from pathlib import Path
from typing import Any

import pytest
from pydantic import SecretStr

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.parse import parse
from etcd_cluster.stack import recovery_files
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.backups.reports import HostBackups
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.workflows.destroy import last_backup
from tests.cli.backup_hosts import NEW, connections
from tests.components.stacks import RELEASE, RESTIC, existing
from tests.helpers.generated_observations import confirmed
from tests.helpers.snapshots import DAMAGES, Damage, snapshot_file

PAGES = bytes(range(256)) * (9 << 12)  # more than two parts
SNAPSHOT = PAGES + hashlib.sha256(PAGES).digest()
STATE = HostBackups(every=60)
WANTED = copy_with(confirmed()[1], recovery_page=SecretStr("the password"))
STORED = f"[[ $1 == now ]] && echo '{json.dumps(NEW)}'"


@pytest.fixture
def etcdctl(programs: Callable[[str, str], Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A stand-in on the hosts that saves SNAPSHOT. This process runs in an empty directory."""
    programs("backup", STORED)
    (tmp_path / "given").write_bytes(SNAPSHOT)
    (tmp_path / "ROOT/current/bin").mkdir(parents=True)
    for name, text in {"etcdctl": f'cp {tmp_path}/given "${{@: -1}}"', "etcdutl": "exit 0"}.items():
        file = tmp_path / "ROOT/current/bin" / name
        file.write_text(f"#!/bin/bash\n{text}\n")
        file.chmod(0o755)
    (tmp_path / "project").mkdir()
    monkeypatch.chdir(tmp_path / "project")
    monkeypatch.delenv(last_backup.WAIVER, raising=False)
    return tmp_path / "ROOT/current/bin/etcdctl"


@pytest.fixture
def end(monkeypatch: pytest.MonkeyPatch) -> Callable[..., list[Path]]:
    """Runs the command for this observation, and returns the files that it leaves."""

    def end(seen: Observation, *, required: bool = False) -> list[Path]:
        async def observe(*_: object) -> Observation:
            return seen

        async def use() -> None:
            async with connections() as hosts:
                await last_backup.save_last_backup(WANTED, hosts, is_required=required)

        monkeypatch.setattr(last_backup, "observe", observe)
        asyncio.run(use())
        return [path for path in Path().rglob("*") if path.is_file()]

    return end


def hosts(backups: HostBackups | None = STATE, applied: int = 9, **facts: Any) -> Observation:
    """All hosts. m3 has applied so many entries, and the others 9."""
    seen = [copy_with(one, **{"backups": backups, **facts}) for one in confirmed()[0].hosts]
    if status := seen[2].status:
        seen[2] = copy_with(seen[2], status=copy_with(status, applied=applied))
    return Observation(hosts=tuple(seen))


GONE = Observation(hosts=(), unreachable=(Unreachable(name="m1", reason="no answer"),))


@pytest.mark.slow
@pytest.mark.usefixtures("etcdctl")
def test_the_snapshot_arrives_whole_and_only_its_owner_can_read_it(end, tmp_path: Path, capsys) -> None:
    ignored, snapshot, page = sorted(end(hosts()), key=lambda path: (path.suffix, path.suffix == ".md"))
    assert (ignored.name, ignored.read_text()) == (".gitignore", "*\n")
    assert snapshot.read_bytes() == SNAPSHOT
    assert page.read_text() == "the password"
    assert [path.stat().st_mode & 0o777 for path in (snapshot, page, snapshot.parent, ignored.parent)] == [
        0o600,
        0o600,
        0o700,
        0o700,
    ]
    assert not list((tmp_path / "ROOT/snapshots").iterdir()), "the host keeps no copy"
    shown = capsys.readouterr().err
    assert f"the last snapshot of c, with all its secrets, is in {snapshot}" in shown
    assert "the backup store has the last backup: 4f0c21ab" in shown


@pytest.mark.slow
@pytest.mark.usefixtures("etcdctl")
def test_without_quorum_the_member_with_the_newest_data_saves_the_snapshot(end, capsys) -> None:
    assert len(end(hosts(entries=None, applied=10))) == 3
    shown = capsys.readouterr().err
    assert "m3 saves the last snapshot" in shown
    assert "the backup store has no last backup, because no member has quorum" in shown


@pytest.mark.usefixtures("etcdctl")
def test_if_no_member_answers_only_a_required_backup_stops_the_end(end, capsys, monkeypatch) -> None:
    assert {path.suffix for path in end(GONE)} == {"", ".md"}, "the store may have older backups"
    assert "c has no last backup: no member answers.\nm1: no answer\n" in capsys.readouterr().err
    with pytest.raises(
        RefusalError, match=f"(?s)no member answers.*without a last backup, [^\n]*variable {last_backup.WAIVER}=yes"
    ):
        end(GONE, required=True)
    monkeypatch.setenv(last_backup.WAIVER, "yes")
    end(GONE, required=True)


@pytest.mark.usefixtures("etcdctl")
@pytest.mark.parametrize("value", ["no", "false", "0", "off", "yes, but not today"])
def test_only_yes_waives_the_last_backup(end, monkeypatch, value: str) -> None:
    monkeypatch.setenv(last_backup.WAIVER, value)
    with pytest.raises(
        RefusalError, match=rf"{last_backup.WAIVER}=yes, then run .*\nIts value '{value}' does not allow this"
    ):
        end(GONE, required=True)


@pytest.mark.usefixtures("etcdctl")
@pytest.mark.parametrize("value", ["YES", "true", "1", " yes "])
def test_other_spellings_of_yes_waive_it_too(end, monkeypatch, capsys, value: str) -> None:
    monkeypatch.setenv(last_backup.WAIVER, value)
    end(GONE, required=True)
    assert "has no last backup" in capsys.readouterr().err


def test_data_that_could_be_saved_are_not_given_up_because_of_an_error(end, etcdctl: Path, programs) -> None:
    etcdctl.write_text("#!/bin/bash\necho 'the disk is full' >&2; exit 1\n")
    programs("backup", "echo 'the backup store is away' >&2; exit 1")
    with pytest.raises(RefusalError, match=r"(?s)the disk is full.*the backup store is away.*Fix the cause"):
        end(hosts())


@pytest.mark.slow
def test_one_of_both_copies_is_enough(end, etcdctl: Path, programs, capsys) -> None:
    programs("backup", "echo 'the backup store is away' >&2; exit 1")
    assert len(end(hosts(), required=True)) == 3
    assert "the backup store has no last backup: m2: the backup store is away" in capsys.readouterr().err
    programs("backup", STORED)
    etcdctl.write_text("#!/bin/bash\nexit 1\n")
    end(hosts(), required=True)
    assert "no snapshot was saved on this machine: m1: " in capsys.readouterr().err


@pytest.mark.usefixtures("etcdctl")
def test_nothing_happens_after_backups_were_removed_from_the_configuration(end, capsys, monkeypatch) -> None:
    monkeypatch.setattr(last_backup, "is_cluster_kept", lambda _: True)
    assert end(GONE, required=True) == []
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize("damage", [*DAMAGES, lambda _: b""])
def test_a_snapshot_that_was_damaged_on_the_way_leaves_no_file(damage: Damage, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)

    async def parts() -> AsyncGenerator[bytes]:
        for byte in (sent := damage(snapshot_file()))[:40]:
            yield bytes([byte])
        yield sent[40:]

    with pytest.raises(OperationError, match="was damaged during the transfer"):
        asyncio.run(recovery_files.save_snapshot(Folders("o/p/s").recovery / "c.db", parts()))
    assert [path.name for path in tmp_path.rglob("*") if path.is_file()] == [".gitignore"]


@pytest.mark.slow
@pytest.mark.usefixtures("etcdctl")
def test_the_page_of_a_renamed_stack_does_not_stay_under_the_previous_name(end) -> None:
    own = Folders(WANTED.stack).recovery.name
    for stack, text in {own: "the password", "previous": "the password", "other": "another password"}.items():
        Path(".recovery", stack).mkdir(parents=True)
        Path(".recovery", stack, "recovery.md").write_text(text)
    assert {path.parent.name for path in end(hosts()) if path.name == "recovery.md"} == {own, "other"}


@pytest.mark.slow
@pytest.mark.usefixtures("etcdctl")
def test_a_cluster_that_only_reads_the_store_saves_only_on_this_machine(end, programs) -> None:
    log = programs("backup", "echo started >$0.log")
    assert ".db" in [path.suffix for path in end(hosts(HostBackups(every=60, read_only=True)))]
    assert not log.exists()


def test_the_password_is_lost_only_if_the_user_waives_it(end, etcdctl, programs, monkeypatch) -> None:
    etcdctl.write_text("#!/bin/bash\nexit 1\n")
    log = programs("backup", f"touch $0.log; {STORED}")
    Path(".recovery").touch()
    with pytest.raises(RefusalError, match=f"(?s)the password of the backup store would be lost.*{last_backup.WAIVER}"):
        end(hosts())
    assert not log.exists(), "a refusal leaves the store as it is"
    monkeypatch.setenv(last_backup.WAIVER, "yes")
    end(hosts())
    assert log.exists()


@pytest.mark.usefixtures("etcdctl")
def test_a_backup_that_only_the_current_configuration_requires_stops_the_end(end, monkeypatch) -> None:
    backup = {"store": "/srv/backups", "restic": RESTIC, "before_destroy": "required"}
    keys = {"name": "c", "release": RELEASE, "members": existing("m1"), "backup": backup}
    monkeypatch.setattr(last_backup, "read_current_spec", lambda _: parse(keys))
    with pytest.raises(RefusalError, match="no member answers"):
        end(GONE)
    assert not list(Path().rglob("*.md"))
