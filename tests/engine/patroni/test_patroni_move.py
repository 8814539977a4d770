"""Follows docs/patroni.md from an etcd without TLS to this cluster on the same hosts, and back."""

# ruff: noqa: S608
import re
import shlex
from collections.abc import Iterator

import pytest
import yaml

from tests.engine.conftest import Machines, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.patroni_hosts import HOSTS, PAGE, PSQL, Database, page_keys
from tests.engine.helpers.stack import Stack

pytestmark = pytest.mark.soak
SETTINGS = "/etc/patroni/patroni.yml"
# One connection, which ends at the first error.
WRITE = f"while echo 'insert into writes values (now());'; do sleep 0.2; done | {PSQL}"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("pgmove") as those:
        yield those


def start_without_tls(database: Database) -> dict[str, str]:
    """Starts etcd 3.4 and Patroni. Returns the settings that the page has for each host."""
    machines = database.machines
    former.fetch_programs(machines)
    for name in former.addresses(machines):
        options = former.cluster_options(machines, name) | {"data-dir": "/var/lib/etcd"}
        flags = " ".join(f"--{key}={value}" for key, value in options.items()).replace("https:", "http:")
        unit = former.UNIT.format(f"ExecStart={former.DEBIAN}/etcd --enable-v2 {flags}")
        former.write(machines, name, "/etc/systemd/system/etcd.service", unit)
    former.on_all(machines, "systemctl daemon-reload && systemctl enable --now etcd")
    database.prepare()
    with_tls = {host: database.run(host, f"cat {SETTINGS}") for host in HOSTS}
    for host, text in with_tls.items():
        settings = yaml.safe_load(text)
        del settings["etcd3"]
        settings["etcd"] = {"hosts": [f"{address}:2379" for address in former.addresses(machines).values()]}
        former.write(machines, HOSTS[host], SETTINGS, yaml.safe_dump(settings))
    database.run("db2", "systemctl start patroni")
    database.wait(lambda: database.answer("db2", "select 1"))
    database.run("db1", "systemctl start patroni")
    database.wait_for_roles("db2")
    return with_tls


def assert_primary_has_stayed(database: Database) -> None:
    database.wait_for_roles("db2")
    now = database.sql("db2", "select now()")
    database.wait(lambda: database.answer("db1", f"select max(time) > '{now}' from writes") == "t")
    database.run("db2", "systemctl is-active writer")
    settings = database.run("db2", "patronictl show-config")
    assert "work_mem: 7MB" in settings
    assert "pause" not in settings


def test_the_primary_stays_and_takes_writes_on_the_way_to_tls_and_back(stack: Stack, machines: Machines) -> None:
    pause, stop, put_aside, resume, start_etcd, start_patroni = re.findall("```bash\n(.*?)```", PAGE, re.DOTALL)
    database = Database(machines)
    with_tls = start_without_tls(database)
    database.run("db2", "patronictl edit-config --force --pg work_mem=7MB")
    database.sql("db2", "create table writes (time timestamptz)")
    database.run("db2", f"systemd-run --unit=writer bash -c {shlex.quote(WRITE)}")
    assert "'etcd-cluster help patroni'" in stack.run("preview").text

    database.run("db2", pause)
    database.wait_for_pause()
    database.on_all(stop)
    for host, text in with_tls.items():
        former.write(machines, HOSTS[host], SETTINGS, text)
    former.on_all(machines, f"set -e\n{put_aside}")
    for hosts in (["db2"], HOSTS):
        stack.configure(page_keys(machines, *hosts))
        stack.up()
    database.run("db2", resume)
    assert_primary_has_stayed(database)
    assert machines.run("m1", "etcdctl get /service/orders/leader --print-value-only") == "db2\n"

    database.run("db2", pause)
    database.wait_for_pause()
    database.on_all("systemctl stop patroni")
    stack.pulumi("destroy", "--yes", "--skip-preview")
    former.on_all(machines, f"set -e\n{start_etcd}")
    for host in ("db2", "db1"):
        database.run(host, start_patroni)
        database.wait(lambda host=host: ":8008" in database.run(host, "ss -Hltn"))
    database.wait_for_roles("db2")
    database.run("db2", resume)
    assert_primary_has_stayed(database)
