"""One walk: a new cluster, rounds of events, and a repair after each round."""

import time
from contextlib import suppress
from copy import deepcopy
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from tests.engine.conftest import made
from tests.engine.helpers import access
from tests.engine.helpers.stack import PROJECT
from tests.soak.administrator import Administrator
from tests.soak.events import BACKUP, CLIENTS, EVENTS, VERSIONS, ImpossibleError, release
from tests.soak.findings import FindingError
from tests.soak.history import Drawn, rounds
from tests.soak.hosts import Hosts
from tests.soak.site import PATIENCE, UP, Site

LOGS = PROJECT / ".lab/soak"
LENGTH = 6  # events, at least
MEMBERS = 3
MACHINES = 4
WITH_BACKUP = 0.25  # of the clusters, from their start
WITH_LIMITS = 0.4
JOURNAL = "journalctl --unit etcd --lines 25 --output cat | cut -c1-400; ls -l /opt/etcd /opt/etcd/data"


def plain_configuration(hosts: Hosts, version: str) -> dict[str, Any]:
    return {
        "name": "soak",
        "release": release(version),
        "members": {name: hosts.member(name) for name in hosts.names[:MEMBERS]},
        "settings": {"heartbeat_interval": "500ms", "election_timeout": "2500ms"},
        "limits": {"step": "90s", "bootstrap": "180s", "quiet": "5s"},
        "preflight": {"skip": ["fdatasync", "name"]},
        "allow": ["even_size"],
        "defrag": False,
    }


def first_configuration(hosts: Hosts, random: Random) -> dict[str, Any]:
    return {
        **plain_configuration(hosts, random.choice(VERSIONS)),
        **({"backup": dict(BACKUP)} if random.random() < WITH_BACKUP else {}),
        **({"clients": deepcopy(CLIENTS)} if random.random() < WITH_LIMITS else {}),
    }


def check_rights(site: Site) -> None:
    """FindingError unless calico can do exactly what the configuration says."""
    if "calico" not in site.config.get("clients", {}):
        return
    [(verb, [prefix])] = site.config["clients"]["calico"]["access"].items()
    limited = "".join(verb[0] if one == prefix else "-" for one in access.PREFIXES)
    wanted = limited if site.config.get("authentication", True) else "www"
    url = f"https://{next(iter(site.members.values()))['address']}:2379"
    if (found := access.rights_of(site.local[0] / "calico", url)) != wanted:
        raise FindingError(f"law 2: status has succeeded, but calico has the rights {found}, not {wanted}")


def check_power_loss(site: Site) -> None:
    """FindingError unless all members come back by themselves. `status` has just ended with 0."""
    site.say("all hosts lose their power, and boot", "")
    for switch in (site.hosts.switch_off, site.hosts.switch_on):
        for name in sorted(site.members):
            switch(name)
    write = f"timeout {PATIENCE} sh -c 'until etcdctl endpoint health; do sleep 1; done'"
    if down := [name for name in sorted(site.members) if site.hosts.run(name, write).returncode]:
        raise FindingError(f"law 2: status has succeeded, but these members are down after a power loss: {down}")
    site.disturbed()


class Walk:
    """Prints its progress. Its log also has the output of all commands."""

    def __init__(self, seed: int) -> None:
        self.seed, self.log = seed, LOGS / f"{seed}.log"
        self.events: list[str] = []
        self.history: list[str] = []
        self._began = time.monotonic()

    def say(self, line: str, details: str = "") -> None:
        self.history.append(line)
        timed = f"seed {self.seed} {time.monotonic() - self._began:4.0f}s  {line}\n"
        print(timed, end="", flush=True)  # noqa: T201
        with self.log.open("a") as log:
            log.write(timed + "".join(f"        | {one}\n" for one in details.splitlines()))

    def go(self, end: float) -> None:
        """Begins no round after `end`, a time of the monotonic clock. FindingError if the program breaks a law."""
        LOGS.mkdir(exist_ok=True)
        self.log.write_text("")
        with made(f"s{self.seed}", MACHINES) as machines, TemporaryDirectory() as folder:
            hosts = Hosts(machines)
            site = Site(hosts, Path(folder), first_configuration(hosts, Random(self.seed)), self.say)  # noqa: S311
            try:
                self._go(site, end)
            except FindingError:
                for name in sorted(site.members.keys() - hosts.off):
                    self.say(f"the log has the journal of {name}", hosts.run(name, JOURNAL).stdout)
                raise
            finally:
                site.remove()

    def _go(self, site: Site, end: float) -> None:
        self.say(f"a new cluster with etcd {site.config['release']['version']}")
        assert site.run(*UP).code == 0, "the cluster was not created"
        for events in rounds(self.seed, {name: event.weight for name, event in EVENTS.items()}):
            if len(self.events) >= LENGTH or time.monotonic() > end:
                return
            site.holders, site.settled = set(site.members), deepcopy(site.config)
            for drawn in events:
                if self._happen(site, drawn) and EVENTS[drawn.name].ends_round:
                    break
            self.say("the administrator follows the advice")
            Administrator(site).repair()
            if lost := site.client.lost(site.restores):
                raise FindingError(f"acknowledged writes are lost, and no restore said so: {lost}")
            check_rights(site)
            check_power_loss(site)
            site.restores = ""
            self.say(f"healthy, with {', '.join(sorted(site.members))}")

    def _happen(self, site: Site, drawn: Drawn) -> bool:
        self.say(f"event {drawn.name}")
        site.last = None
        with suppress(ImpossibleError):
            self.say(f"    {EVENTS[drawn.name].happen(site, Random(drawn.seed))}")  # noqa: S311
            self.events.append(drawn.name)
            if site.last is None:
                site.disturbed()
            return True
        self.say("    not possible now")
        return False
