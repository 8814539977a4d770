"""The commands for backups, with a real SSH server, real shells, and stand-ins for the programs on the hosts."""

import asyncio
import json
import os
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError, RefusalError, UnreachableError
from etcd_cluster.common.command import Answer
from etcd_cluster.common.copies import copy_with
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.backups.reports import HostBackups
from etcd_cluster.state.backups.store_causes import CAUSES
from etcd_cluster.state.inspection import HostSetup
from etcd_cluster.state.observed import Identity, Observation
from etcd_cluster.workflows.backups import store
from tests.cli.backup_hosts import DRILL, ENDLESS, NEW, OLD, appears, connections, observed
from tests.cli.calls import answer_on
from tests.etcd.backup_host import Host
from tests.helpers.generated_observations import confirmed
from tests.helpers.wrapping import one_line


def answered(*argv: str, meanwhile: Callable[[Connections], Awaitable[None]] | None = None) -> Answer:
    """The answer of the command. With `meanwhile`, the command is interrupted after that."""

    async def use() -> Answer:
        async with connections() as hosts:
            work = asyncio.create_task(answer_on(hosts, copy_with(confirmed()[1], token_prefix="t"), *argv))
            if meanwhile:
                await meanwhile(hosts)
                work.cancel()
            return await work

    return asyncio.run(use())


def test_the_list_comes_from_the_first_host_that_can_read_the_store(programs, capsys) -> None:
    once = 'if mkdir "$0.d" 2>/dev/null; then echo "the store does not answer" >&2; exit 1; fi'
    programs("list", f"{once}\necho '{json.dumps([NEW, OLD])}'")
    table = [line.strip() for line in answered("backups").text.splitlines()]
    assert table[0] == "backups of c:"
    assert table[2].split("  ")[0] == "backup"
    assert [one_line(line) for line in table[4:6]] == [
        "4f0c21ab 2 h 1970-01-01 10:00 1 MiB 7 m2 -",
        "99aa0011 8 h 1970-01-01 04:00 1 MiB 7 m2 3.6.16 passed 1 h ago",
    ]
    assert "m2: the store does not answer" in capsys.readouterr().err
    new, old = json.loads(answered("backups", "--json").text)
    assert new["drill"] is None
    assert old["drill"]["ended"] == "passed"


@pytest.mark.slow
@pytest.mark.parametrize(("command", "program"), [("backups", "list"), ("backup", "backup"), ("drill", "drill")])
def test_a_cause_that_hosts_name_is_printed_once_and_has_its_fix_as_data(programs, capsys, command, program) -> None:
    [full] = [cause for cause in CAUSES if cause.name == "full"]
    programs(program, f'echo "{full.problem}: write locks/$$: no space. {full.advice}" >&2; sleep 0.2; exit 1')
    with pytest.raises(OperationError) as raised:
        answered(command)
    printed = f"{capsys.readouterr().err}{raised.value}"
    assert (printed.count(full.problem), printed.count(str(full.fix[1]))) == (1, 1)
    assert raised.value.fix == full.fix
    assert command != "backups" or f"\nm2, m3, m1: {full.problem}" in printed


@pytest.mark.slow
def test_a_healthy_follower_makes_the_backup_and_its_progress_is_printed(programs, capsys) -> None:
    programs("backup", f"[[ $1 == now ]]; printf 'up' >&2; sleep 0.5; echo 'load' >&2; printf '%s' '{json.dumps(NEW)}'")
    assert json.loads(answered("backup", "--json").text) == NEW
    assert "m2: upload\n" in capsys.readouterr().err
    assert "4f0c21ab" in answered("backup", "m1").text
    assert "m1: upload\n" in capsys.readouterr().err


def test_a_failed_backup_has_the_last_line_as_its_reason(programs) -> None:
    programs("backup", "echo 'saving' >&2; echo 'the backup store is full' >&2; exit 1")
    with pytest.raises(OperationError, match=r"^m2: the backup failed: the backup store is full$"):
        answered("backup")


def test_a_failed_drill_is_exit_code_1_with_the_reason(programs) -> None:
    failed = DRILL | {"ended": "failed", "reason": "the hash differs"}
    programs("drill", f"echo '{json.dumps(failed)}'; [[ $1 != 99aa ]]")
    expected = "the drill of backup 99aa0011 on m2 failed after 34 s: the hash differs"
    assert answered("drill", "99aa") == Answer(expected, 1)
    programs("drill", "echo 'a run changes this host' >&2; exit 75")
    with pytest.raises(OperationError, match="m2: no backup was tested: a run changes this host"):
        answered("drill")


def test_an_interrupt_stops_the_work_on_the_host_and_leaves_no_files(programs, tmp_path: Path) -> None:
    log = programs("backup", ENDLESS)

    async def started(_: Connections) -> None:
        assert await asyncio.to_thread(appears, log, "started")

    with pytest.raises(asyncio.CancelledError):
        answered("backup", meanwhile=started)
    assert appears(log, "interrupted")
    assert not list(tmp_path.glob("etcd-backup.*"))


def test_a_lost_connection_stops_the_work_and_the_error_says_so(programs, capsys) -> None:
    log = programs("backup", f"echo saving >&2; {ENDLESS}")

    async def use() -> None:
        async with connections() as hosts:
            work = asyncio.create_task(answer_on(hosts, confirmed()[1], "backup"))
            assert await asyncio.to_thread(appears, log, "started")
            # The host starts the program before the command learns of it. Its progress shows that the command has.
            async with asyncio.timeout(10):
                while "m2: saving" not in capsys.readouterr().err:  # noqa: ASYNC110
                    await asyncio.sleep(0.05)
            for connection in hosts._open.values():
                connection.abort()
            await work

    with pytest.raises(UnreachableError, match=r"The host stops 'backup' within 30 s\. Run the command again"):
        asyncio.run(use())
    assert appears(log, "interrupted")


def test_the_cluster_can_be_changed_while_a_backup_runs(programs, tmp_path: Path) -> None:
    log = programs("backup", ENDLESS)
    (tmp_path / "ROOT/revisions/1").mkdir(parents=True)

    async def change(hosts: Connections) -> None:
        assert await asyncio.to_thread(appears, log, "started")
        assert await hosts.lock(["m2"])
        await hosts.run("m2", Script("mark_last_good", {"REVISION": "1"}))

    with pytest.raises(asyncio.CancelledError):
        answered("backup", meanwhile=change)


@pytest.mark.usefixtures("programs")
def test_without_backups_the_key_of_the_configuration_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    observed(monkeypatch, confirmed()[0])
    for command in ("backups", "backup", "drill"):
        with pytest.raises(RefusalError, match=r"c has no backups\.\nSet etcd-cluster:backup in the configuration"):
            answered(command)


@pytest.mark.usefixtures("programs")
def test_without_quorum_no_member_makes_a_backup_and_the_fix_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    lonely = [copy_with(one, entries=None, backups=HostBackups(every=1)) for one in confirmed()[0].hosts]
    observed(monkeypatch, Observation(hosts=tuple(lonely)))
    with pytest.raises(RefusalError, match=r"(?s)no member has quorum.*journalctl -u etcd.* restore --from m1"):
        answered("backup")


def test_a_member_that_the_alarm_corrupt_names_is_asked_last() -> None:
    hosts = [copy_with(one, backups=HostBackups()) for one in confirmed()[0].hosts]
    assert store.members_with_backups(Observation(hosts=tuple(hosts))) == ["m2", "m3", "m1"]
    status = hosts[1].status
    assert status
    alarm = f"memberID:{int(status.member_id, 16)}  alarm:CORRUPT "
    hosts[1] = copy_with(hosts[1], status=copy_with(status, errors=(alarm,)))
    assert store.members_with_backups(Observation(hosts=tuple(hosts))) == ["m3", "m1", "m2"]


def test_the_backup_made_last_is_first_also_if_the_host_lists_by_revision(programs: Callable[[str, str], Path]) -> None:
    programs("list", f"echo '{json.dumps([OLD | {'revision': 31}, NEW])}'")
    assert [backup["id"] for backup in json.loads(answered("backups", "--json").text)] == [NEW["id"], OLD["id"]]


def test_the_backups_of_another_cluster_are_listed_apart(programs) -> None:
    programs("list", f"echo '{json.dumps([NEW | {'cluster_id': 'f0'}, OLD])}'")
    own, other = answered("backups").text.split("backups of another cluster with this name, f0:")
    assert (OLD["id"] in own, NEW["id"] in own, NEW["id"] in other) == (True, False, True)
    assert other.endswith("\n  /opt/etcd/backup/bin/forget --cluster f0")
    assert [backup["own"] for backup in json.loads(answered("backups", "--json").text)] == [False, True]


def test_a_host_that_missed_a_run_is_the_last_to_use_its_store(tmp_path: Path) -> None:
    """m2 was off while backup.store was changed, so it still has the previous store."""
    hosts = []
    for one in confirmed()[0].hosts:
        machine = Host(tmp_path / one.name)
        digest = machine.root / "installed.digest"
        digest.write_text("0ld\n" if one.name == "m2" else "0123456789abcdef\n")
        os.utime(digest, (0, 1000 if one.name == "m2" else 2000 + len(hosts)))
        hosts.append(copy_with(one, backups=HostBackups.model_validate(machine.state())))
    seen = Observation(hosts=tuple(hosts))
    assert store.members_with_backups(seen) == ["m3", "m1", "m2"]
    assert "0123456789abcdef" not in seen.model_dump_json()


@pytest.mark.usefixtures("programs")
def test_a_host_that_missed_a_run_makes_no_backup_on_request(monkeypatch: pytest.MonkeyPatch) -> None:
    seen = confirmed()[0]
    setups = {"m1": HostSetup(time=2, digest="new"), "m2": HostSetup(time=1, digest="old")}
    hosts = [copy_with(seen[name], backups=HostBackups(every=1, setup=setups[name])) for name in setups]
    observed(monkeypatch, seen.with_hosts(*hosts))
    with pytest.raises(RefusalError, match=r"(?s)m2 has missed a change, and may use a previous store.*backup m1"):
        answered("backup", "m2")


def of_another_stack(*names: str) -> Observation:
    """These hosts were wiped and given to another stack, so they have the most recent setup."""
    hosts = []
    for one in confirmed()[0].hosts:
        setup = {"time": 2000, "digest": "theirs"} if one.name in names else {"time": 1000, "digest": "ours"}
        identity = Identity(cluster_id="f0", member_id="9", token="other") if one.name in names else one.identity
        hosts.append(
            copy_with(one, identity=identity, backups=HostBackups.model_validate({"every": 1, "setup": setup}))
        )
    return Observation(hosts=tuple(hosts))


def test_a_host_of_another_stack_neither_makes_nor_tests_the_backup(programs, monkeypatch: pytest.MonkeyPatch) -> None:
    programs("backup", "exit 1")
    programs("drill", f"echo '{json.dumps(DRILL)}'")
    observed(monkeypatch, of_another_stack("m2"))
    assert " on m3 passed" in answered("drill").text
    with pytest.raises(OperationError, match=r"^m3: the backup failed"):
        answered("backup")
    with pytest.raises(RefusalError):
        answered("backup", "m2")


def test_the_backups_of_a_lost_stack_can_be_tested_on_its_hosts(programs, monkeypatch: pytest.MonkeyPatch) -> None:
    programs("drill", f"echo '{json.dumps(DRILL)}'")
    observed(monkeypatch, of_another_stack("m1", "m2", "m3"))
    assert " on m2 passed" in answered("drill").text
