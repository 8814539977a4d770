"""Real Patroni on machines, set up as docs/patroni.md says. Its packages are copied: machines reach no registry."""

import json
import re
import shlex
import shutil
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.adoption_clusters import SHARED, addresses, shared_folder
from tests.engine.helpers.stack import PROJECT

PAGE = (PROJECT / "docs/patroni.md").read_text()
HOSTS = {"db1": "m2", "db2": "m3"}  # their machines
PROGRAMS = "/usr/lib/postgresql/15/bin"
DATA = "/var/lib/postgresql/orders"
PSQL = f"runuser -u postgres -- {PROGRAMS}/psql -qAtX -v ON_ERROR_STOP=1"
SECONDS = 300
# Patroni acts soon, and a busy machine causes no failover.
TIMES = "bootstrap: {dcs: {ttl: 300, loop_wait: 2, retry_timeout: 60}, initdb: [no-sync]}"


def page_block(language: str) -> str:
    [text] = re.findall(f"```{language}\n(.*?)```", PAGE, re.DOTALL)
    return text


def page_keys(machines: Machines, *names: str) -> dict[str, Any]:
    """The configuration of the page, with these hosts of Patroni."""
    keys = {key.partition(":")[2]: value for key, value in yaml.safe_load(page_block("yaml")).items()}
    logins = {one["name"]: {"address": one["address"], "host_key": one["host_key"]} for one in machines.machines}
    keys["clients"]["patroni"] |= {"hosts": {name: logins[HOSTS[name]] for name in names}, "timeout": f"{SECONDS}s"}
    return keys


def prepare_hosts(machines: Machines, *names: str) -> None:
    place, shared = Path(lab("patroni").strip()).parents[1], shared_folder(machines)
    shutil.copytree(place / "env", shared / "env", symlinks=True)
    shutil.copytree(place / "venv/lib/python3.11/site-packages", shared / "libraries")
    parents = shlex.join(map(str, place.parents))
    for name in names:
        machine = HOSTS[name]
        machines.run(
            machine,
            "useradd --system --create-home --home-dir /var/lib/postgresql postgres && "
            f"mkdir -p /opt/patroni/bin /usr/lib/postgresql '{place}' && ln -s {SHARED}/env /usr/lib/postgresql/15 && "
            f"ln -s {SHARED}/env '{place}' && chmod o+x {parents}",  # PostgreSQL has the path of time zones built in
        )
        use_release(machines, machine, "libraries")
        commands = page_block("sh").replace("10.20.0.7", addresses(machines)[machine]).replace("db1", name)
        machines.run(machine, f"set -e\n{commands}")


def use_release(machines: Machines, machine: str, folder: str) -> None:
    """Gives the machine the Patroni in this shared folder."""
    for name, module, function in (("patroni", "__main__", "main"), ("patronictl", "ctl", "ctl")):
        text = (
            f"#!/usr/bin/python3\nimport sys\nsys.path[:1] = ['{SHARED}/{folder}', '{SHARED}/libraries']\n"
            f"from patroni.{module} import {function}\nif __name__ == '__main__':\n    {function}()"
        )
        machines.run(machine, f"echo {shlex.quote(text)} | install /dev/stdin /opt/patroni/bin/{name}")


@dataclass(frozen=True)
class Database:
    """The two hosts of Patroni."""

    machines: Machines

    def prepare(self) -> None:
        prepare_hosts(self.machines, *HOSTS)
        self.on_all(f"echo '{TIMES}' >/etc/patroni/times.yml")

    def run(self, host: str, command: str) -> str:
        return self.machines.run(HOSTS[host], f"set -e; cd /; PATH=$PATH:{PROGRAMS}\n{command}")

    def on_all(self, command: str) -> None:
        for host in HOSTS:
            self.run(host, command)

    def sql(self, host: str, query: str) -> str:
        return self.run(host, f"{PSQL} -c {shlex.quote(query)}").strip()

    def answer(self, host: str, query: str) -> str:
        """Empty while PostgreSQL does not answer."""
        return self.machines.attempt(HOSTS[host], f"cd /; {PSQL} -c {shlex.quote(query)}").stdout.strip()

    def wait(self, condition: Callable[[], object]) -> None:
        end = time.monotonic() + SECONDS
        while not condition():
            assert time.monotonic() < end, "".join(self.run(host, "journalctl -u patroni -n 40") for host in HOSTS)
            time.sleep(1)

    def wait_for_roles(self, primary: str) -> None:
        """Waits until this host leads, and the other one follows it."""

        def has_roles() -> bool:
            listed = json.loads(self.machines.attempt(HOSTS[primary], "patronictl list -f json").stdout or "[]")
            roles = {one["Member"]: (one["Role"] == "Leader", one["State"]) for one in listed}
            return roles == dict.fromkeys(HOSTS, (False, "streaming")) | {primary: (True, "running")}

        self.wait(has_roles)

    def wait_for_pause(self) -> None:
        """`patronictl pause --wait` waits only for one round of Patroni."""
        settings = f"cat {DATA}/patroni.dynamic.json"
        self.wait(lambda: all('"pause": true' in self.run(host, settings) for host in HOSTS))

    def make_primary(self, host: str) -> None:
        """Switches over by a clean stop. `patronictl switchover` gives a busy candidate only two seconds."""
        [other] = HOSTS.keys() - {host}
        if self.answer(host, "select pg_is_in_recovery()") != "f":
            self.wait_for_roles(other)
            self.run(other, "systemctl stop patroni")
            self.wait(lambda: self.answer(host, "select pg_is_in_recovery()") == "f")
            self.run(other, "systemctl start patroni")
        self.wait_for_roles(host)

    def started_at(self, host: str) -> str:
        return self.sql(host, "select pg_postmaster_start_time()")
