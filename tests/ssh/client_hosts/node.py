"""A directory of this machine in the place of the host of a client."""

import asyncio
import getpass
import time
from pathlib import Path

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.apply.client_hosts.update import apply_client_step
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.plan.client_hosts.updates import ClientUpdates, plan_updates
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.client_hosts.texts import authority_digests
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from tests.helpers.directory import Place
from tests.helpers.world import KilledError

CA = "-----BEGIN CERTIFICATE-----\n1g1\n-----END CERTIFICATE-----\n"
URLS = ["https://192.0.2.1:2379", "https://192.0.2.2:2379"]
NAME = "app on h"


class Node:
    """Implements `Hosts` for one client."""

    def __init__(self, place: Place, folder: Path) -> None:
        self.place, self.folder, self.directory = place, folder, folder / "it's $(a) `dir`"
        self.killed_at = ""
        self.keys: dict[str, object] = {"reload": "cat client.crt >>../reloads", "check": "grep -qv bad client.crt"}

    async def run(self, name: str, script: Script, _seconds: float = 0) -> str:
        if script.name.endswith(f"_{self.killed_at}"):
            raise KilledError
        done = self.place.run(script.name, **script.values)
        if done.returncode:
            raise ScriptError(name, script.name, done.returncode, done.stderr.strip())
        return done.stdout

    async def sleep(self, _seconds: float) -> None:
        """Nothing here changes by itself."""

    def clock(self) -> float:
        return time.monotonic()

    def desired(self, certificate: str = "one") -> Desired:
        client = {
            "name": "app",
            "kind": "plain",
            "hosts": [{"name": "h", "login": {"address": "", "user": "root", "host_key": ""}}],
            "files": {"ca.crt": CA, "client.crt": f"{certificate}\n", "client.key": "'$secret' \\n\n"},
            "directory": str(self.directory),
            "owner": getpass.getuser(),
            "timeout": 0.1,
        }
        authorities = tuple(authority_digests(CA))
        declared = [client | self.keys]
        return Desired(
            cluster="c", stack="s", founder="p", members=(), declared=declared, client_authorities=authorities
        )

    def observe(self, desired: Desired) -> Observation:
        return asyncio.run(with_client_hosts(Observation(hosts=()), desired, self))

    def plan(self, certificate: str = "one") -> ClientUpdates:
        desired = self.desired(certificate)
        return plan_updates(self.observe(desired), desired, URLS)

    def update(self, certificate: str = "one") -> None:
        [step] = self.plan(certificate).steps
        self.apply(step, certificate)

    def apply(self, step, certificate: str = "one") -> None:
        desired = self.desired(certificate)
        asyncio.run(apply_client_step(step, self.observe(desired), desired, self))

    @property
    def files(self) -> dict[str, tuple[str, str]]:
        return {path.name: (path.read_text(), f"{path.stat().st_mode:o}"[-3:]) for path in self.directory.iterdir()}

    @property
    def reloads(self) -> list[str]:
        return (self.folder / "reloads").read_text().split()
