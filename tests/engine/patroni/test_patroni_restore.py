"""Restores a backup from before a switchover, beside a real Patroni whose replica lags. Follows what is printed."""

# ruff: noqa: S608
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.adoption_clusters import shared_folder
from tests.engine.helpers.members import fresh, named, set_members
from tests.engine.helpers.patroni_hosts import DATA, HOSTS, Database, page_keys
from tests.engine.helpers.restores import restore
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

ROWS = 100_000
BACKUP = {"store": "/srv/shared/etcd", "restic": {"archive": ".cache/restic/restic.deb"}}
CUT_REPLICATION = """
nft add table inet lag
nft 'add chain inet lag out { type filter hook output priority 0; }'
nft add rule inet lag out oifname != lo tcp dport 5432 reject with tcp reset
"""
LEASED = "etcdctl put {key} holder --lease $(etcdctl lease grant {seconds} | cut -d' ' -f2)"
COMMAND = re.compile(r"^ {7}(\S.*)", re.MULTILINE)  # below a numbered step


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    lab("restic")
    with made("pgrest") as those:
        yield those


@pytest.fixture(scope="module")
def database(machines: Machines) -> Database:
    prepared = Database(machines)
    prepared.prepare()
    return prepared


@pytest.fixture(scope="module")
def stack(database: Database, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    machines = database.machines
    config = machines.config("test", backup=BACKUP, **page_keys(machines, *HOSTS))
    stack = Stack("pgrest", tmp_path_factory.mktemp("pgrest"), config)
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named("m1"))
    stack.up()
    yield stack
    stack.forget()


@contextmanager
def lagging_replica(stack: Stack, database: Database) -> Iterator[str]:
    """Yields a backup in which db1 leads. Now db2 does, and only db2 has the rows. At the end, no row may be lost."""
    database.make_primary("db1")
    backup = json.loads(stack.operation("backup", "--json").stdout)["id"]
    database.make_primary("db2")
    table = f"rows_{backup[:8]}"
    count = f"select count(*) from {table}"
    database.run("db1", CUT_REPLICATION)
    database.sql("db2", "select pg_terminate_backend(pid, 60000) from pg_stat_replication")
    database.sql("db2", f"create table {table} as select generate_series(1, {ROWS})")
    assert database.sql("db1", f"select to_regclass('{table}') is null") == "t"
    yield backup
    database.wait(lambda: database.answer("db2", "select pg_is_in_recovery()") == "f")
    database.sql("db2", f"insert into {table} values (0)")
    assert database.sql("db2", count) == str(ROWS + 1)
    database.run("db1", "nft delete table inet lag")
    database.wait_for_roles("db2")
    database.wait(lambda: database.answer("db1", count) == str(ROWS + 1))


def commands_below(heading: str, printed: str) -> list[str]:
    """Return the commands below the first line that starts with one of these headings."""
    below = re.search(rf"^(?:{heading}).*\n((?: .*\n)+)", printed, re.MULTILINE)[1]
    return COMMAND.findall(below) or [below.strip()]  # a single step has no number


def stop_as_printed(stack: Stack, database: Database, *arguments: str) -> None:
    """Takes the first way of the refusal."""
    refused = stack.attempt_operation("restore", *arguments, "--yes")
    assert refused.returncode == 3, refused.stderr
    assert "Patroni runs on db1, db2." in refused.stderr
    *pause, stop = commands_below("To fix this:|On ", refused.stderr)
    if pause:
        database.run("db1", *pause)
        database.wait_for_pause()
    database.on_all(stop)


def age_of_data(control_data: str) -> tuple[int, list[int], bool]:
    fields = dict(re.findall(r"(.+?): +(.*)", control_data))
    location = [int(part, 16) for part in fields["Latest checkpoint location"].split("/")]
    return int(fields["Latest checkpoint's TimeLineID"]), location, fields["Database cluster state"] == "in production"


def start_as_printed(printed: str, database: Database) -> None:
    control_data, start_first, show, resume, start_others = commands_below("Patroni: the first host", printed)
    ages = {host: age_of_data(database.run(host, control_data.replace("DATA_DIR", DATA))) for host in HOSTS}
    other, newest = sorted(ages, key=ages.__getitem__)
    database.run(newest, start_first)
    database.wait(lambda: re.search(f"{newest} .* Leader", database.run(newest, show)))
    if "Maintenance mode: on" in database.run(newest, show):
        database.run(newest, resume)
    database.run(other, start_others)


@pytest.mark.soak
def test_with_authentication_the_primary_keeps_every_row_and_never_restarts(stack: Stack, database: Database) -> None:
    machines = database.machines
    for key, seconds in (("/jobs/lock/1", 3600), ("/jobs/results/1", 86400)):
        machines.run("m1", LEASED.format(key=key, seconds=seconds))
    with lagging_replica(stack, database) as backup:
        started_at = database.started_at("db2")
        stop_as_printed(stack, database, "--from", backup)
        done = restore(stack, "--from", backup)
        keys = set(machines.run("m1", "etcdctl get --prefix / --keys-only").split())
        start_as_printed(done.stdout, database)
    assert database.started_at("db2") == started_at
    assert keys >= {"/jobs/results/1", "/service/orders/config"}
    assert not keys & {"/jobs/lock/1", "/service/orders/leader", "/service/orders/members/db1"}
    assert "in /jobs/lock/, /service/orders/ are stale" in one_line(done.stderr)
    assert "patroni on db1, db2: restart it afterwards, because it must log in again" in one_line(done.stderr)
    assert "These clients must log in again: patroni." in one_line(done.stdout)
    assert not re.search("Kubernetes:|API servers", one_line(done.stdout + done.stderr))


@pytest.mark.soak
def test_without_authentication_the_primary_keeps_every_row_and_its_later_settings(
    stack: Stack, database: Database
) -> None:
    stack.configure({"authentication": False})
    stack.up()
    with lagging_replica(stack, database) as backup:
        database.run("db2", "patronictl edit-config --force --pg work_mem=7MB")
        stop_as_printed(stack, database, "--from", backup)
        done = restore(stack, "--from", backup)
        database.machines.run("m1", re.search("etcdctl del .*", done.stdout)[0])
        start_as_printed(done.stdout, database)
    assert "log in" not in one_line(done.stdout + done.stderr)
    settings = database.run("db2", "patronictl show-config")
    assert "work_mem: 7MB" in settings
    assert "pause" not in settings


@pytest.mark.soak
def test_after_a_lost_quorum_the_last_primary_leads_again_with_every_row(stack: Stack, database: Database) -> None:
    lab("machines", "up", "5", "--set", database.machines.name)
    machines = fresh(database.machines)
    stack.configure({"authentication": True})
    set_members(stack, machines, named("m1", "m4", "m5"))
    stack.up()
    with lagging_replica(stack, database) as backup:
        database.run("db2", "patronictl edit-config --force --set retry_timeout=10")
        lab("machines", "kill", "m4", "m5", "--set", machines.name)
        database.wait(lambda: database.answer("db2", "select pg_is_in_recovery()") == "t")
        arguments = ("--from", backup, "--lost", "m4,m5")
        stop_as_printed(stack, database, *arguments)
        printed = restore(stack, *arguments).stdout
        database.on_all("! systemctl is-active patroni")
        start_as_printed(printed, database)
    assert "When Patroni runs, 'pulumi up' updates the endpoints of patroni on db1, patroni on db2." in one_line(
        printed
    )
    set_members(stack, machines, named("m1"))
    stack.up()
    database.wait_for_roles("db2")
    assert "," not in database.run("db1", "cat /etc/patroni/etcd/endpoints")


@pytest.mark.soak
def test_a_new_cluster_gets_the_host_with_the_newest_data_first(
    stack: Stack, database: Database, tmp_path: Path
) -> None:
    """As docs/patroni.md says for a cluster whose hosts are all lost."""
    database.make_primary("db1")
    database.machines.run("m1", "etcdctl snapshot save /srv/shared/lost.db")
    with lagging_replica(stack, database):
        lab("machines", "wipe", "m1", "--set", database.machines.name)
        machines = fresh(database.machines)
        database.on_all("systemctl stop patroni")
        new = Stack("pgrest-new", tmp_path, machines.config("test", **page_keys(machines, *HOSTS)))
        new.secret("ssh.private_key", machines.key)
        set_members(new, machines, named("m1"))
        assert "For Patroni, first read 'etcd-cluster help patroni'" in one_line(new.up())
        result = json.loads(restore(new, "--from", str(shared_folder(machines) / "lost.db"), "--json").stdout)
        assert "use another etcd: patroni on db1, patroni on db2" in "".join(result["client_notes"])
        for hosts in (["db2"], ["db1", "db2"]):
            keys = page_keys(machines, *hosts)
            keys["clients"]["patroni"]["switch_to"] = result["cluster_id"]
            new.configure(keys)
            assert f"patroni on {hosts[0]} must log in again" in new.up()
    new.forget()
