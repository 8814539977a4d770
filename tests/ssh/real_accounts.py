"""The real planner, loop and scripts for users and the hosts of clients, with a real member on loopback."""

import asyncio
import json
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

from pydantic import SecretStr

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.apply import reconcile
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.observe.accounts import with_accounts
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.client_hosts import hosts as client_hosts
from etcd_cluster.state.desired import Desired, DesiredUser
from etcd_cluster.state.observed import Observation
from tests.etcd import gateway
from tests.etcd.tls_member import Running, running
from tests.helpers.directory import Place
from tests.helpers.generated_observations import confirmed
from tests.helpers.users import without_restarts
from tests.helpers.world import KilledError


class RealCluster:
    """Implements `Hosts`. The observation of the members is that of a healthy cluster, and one process answers."""

    def __init__(self, member: Running, folder: Path) -> None:
        self.member, self.folder, self.place = member, folder, Place(folder)
        self.seen, self.base = confirmed(1)
        self.names = self.base.names
        self.unreachable: set[str] = set()
        self.killed_at = ""  # the name of a script
        self.scripts: list[str] = []  # that have run
        self.keys: dict[str, object] = {}  # of the desired state
        self.place.upload("current/cfg/etcd.yml", (member.home / "etcd.yml").read_text())
        (self.place.root / "current/bin").symlink_to(member.binaries)
        for name in ("ssl", "current/ssl"):
            (self.place.root / name).symlink_to(member.home / "ssl")

    async def run(self, name: str, script: Script, _: float | None = None) -> str:
        if name in self.unreachable:
            raise UnreachableError(name, "no route to host")
        if script.name == self.killed_at:
            raise KilledError
        own = str(self.folder / name.rpartition(" ")[2])
        values = {key: value.replace("/HOST", own) for key, value in script.values.items()}
        if "ENDPOINT" in values:
            values["ENDPOINT"] = self.member.member.client_url
        if "ADDRESS" in values:
            values["ADDRESS"] = self.member.member.client_url.removeprefix("https://")
        self.scripts.append(script.name)
        done = self.place.run(script.name, **values)
        if done.returncode:
            raise ScriptError(name, script.name, done.returncode, done.stderr)
        return done.stdout

    async def lock(self, _names: Iterable[str]) -> bool:
        return False

    async def sleep(self, _seconds: float) -> None:
        """Nothing here changes by itself."""

    def clock(self) -> float:
        return time.monotonic()

    def desired(self, *users: DesiredUser) -> Desired:
        keys = {"authentication": True, "users": users, "unused_password": SecretStr("unused")}
        limits = copy_with(self.base.limits, observe=60)
        return copy_with(self.base, **keys | {"limits": limits} | self.keys)

    def observe(self, *users: DesiredUser) -> tuple[Observation, Desired]:
        desired = self.desired(*users)
        return asyncio.run(with_accounts(self.seen, desired, self)), desired

    def up(self, *users: DesiredUser) -> list[str]:
        """The steps that were done. The observation never shows a restart as due."""
        done: list[Step] = []
        desired = self.desired(*users)
        with (
            patch.object(reconcile, "observe", return_value=self.seen),
            patch.object(client_hosts, "RECORDS", "/HOST/records"),
        ):
            seen = asyncio.run(reconcile.follow_plan(plan, desired, self, done, reads_accounts=True))
        self.keys["delivered"] = client_hosts.delivered_hosts(seen.known_client_hosts, desired)
        return [step.action for step in without_restarts(tuple(done))]

    def as_root(self, *lines: str) -> None:
        ssl = self.member.home / "ssl"
        for line in lines:
            done = self.member.etcdctl(f"--cert={ssl}/tools.crt", *line.split())
            assert done.returncode == 0, done.stderr

    def rights(self, *login: str) -> set[str]:
        """What a client of the gateway can do with /registry/ and /service/, with any headers."""
        files = [str(self.member.home / "ssl" / name) for name in ("nameless.crt", "tools.key")]
        return set(gateway.rights(self.member.member.client_url, files, ("/registry/", "/service/"), login))

    @property
    def log_entries(self) -> int:
        return json.loads(self.member.etcdctl("endpoint", "status", "-w", "json").stdout)[0]["Status"]["raftIndex"]


@contextmanager
def real_cluster(version: str, folder: Path, setting: str = "") -> Iterator[RealCluster]:
    (folder / "member").mkdir()
    with running(version, Settings(), folder / "member", gateway=True, further_lines=setting) as member:
        yield RealCluster(member, folder)
