"""The scripts of an adoption on a simulated host. The model has only the etcd of another stack as a former one."""

import base64
import json
from dataclasses import replace
from typing import Any

from tests.walk.accounts import DENIED, are_tools_root
from tests.walk.contents import has_gateway
from tests.walk.observed import members_json, status_json
from tests.walk.world import Kept

READING = {"adoption_process", "adoption_files", "adoption_ask", "adoption_record"}


def _printed(**values: str) -> str:
    return "".join(f"{name} {base64.b64encode(text.encode()).decode()}\n" for name, text in values.items())


class AdoptionScripts:
    """A part of `Shell`."""

    def _adoption_process(self: Any) -> str:
        address = self.world.address(self.name)
        files = [f"--{port}{file}-file=/f" for port in ("", "peer-") for file in ("cert", "key", "trusted-ca")]
        gateway = f"--enable-grpc-gateway={has_gateway[self.machine.current.names.settings]}".lower()
        urls = [f"--listen-client-urls=https://{address}:2379", f"--listen-peer-urls=https://{address}:2380"]
        return _printed(
            pid="7",
            arguments="\0".join(["etcd", "--client-cert-auth", gateway, *files, *urls]),
            owner="1:1 etcd",
            data="/opt/etcd/data",
            log="/opt/etcd/data/member/wal",
            own_data="/opt/etcd/data",
            mounts="/\n/\n/\n/",
            unit="MainPID=7\nFragmentPath=/etc/systemd/system/etcd.service",
            etcdctl="etcdctl",
        )

    def _adoption_files(self: Any) -> str:
        files = self._running_files()
        names = ("server", "client-ca", "peer", "peer-ca")
        return _printed(**{f"certificates{number}": files[name] for number, name in enumerate(names)})

    def _running_files(self: Any) -> dict[str, str]:
        trusted = {name: self.machine.current.files[name] for name in ("client-ca", "peer-ca")}
        return {**self.machine.served_files, **trusted}

    def _adoption_record(self: Any) -> str:
        """The model has no password of the backups."""
        return _printed(**{"member.json": self.machine.kept.record}) if self.machine.kept else ""

    def _adoption_ask(self: Any) -> str:
        if not self.machine.opened:
            return _printed(status_error="context deadline exceeded")
        cluster = self.world.cluster_of(self.name)
        status = status_json(cluster, self.name, self.machine)
        if self.name not in cluster.joined or self.name not in cluster.voters:
            return _printed(status=status, members_error="context deadline exceeded")
        read = {"read": "{}"} if are_tools_root(self.world, self.name) else {"read_error": DENIED}
        authentication = "on" if self.machine.data.users.is_enabled else ""
        return _printed(status=status, members=members_json(cluster), authentication=authentication, **read)

    def _adoption_request(self: Any) -> str | None:
        if "hashkv" not in self["ARGUMENTS"]:
            return self._etcdctl()
        return json.dumps([{"HashKV": {"hash": hash(self.machine.data.writes)}}])

    def _adoption_snapshot(self: Any) -> str:
        return self._snapshot()

    def _adoption_take_over(self: Any) -> None:
        machine = self.machine
        if self["PID"]:
            signer, _ = machine.certificates
            saved = (machine.identity, machine.initial, machine.current)
            machine.kept = Kept("begun", self["TOKEN"], self["RECORD"], signer, self._running_files(), *saved)
        machine.initial, machine.identity = self["INITIAL"], self["IDENTITY"]
        machine.current, machine.enabled = self.require_file_set(), True
        machine.start()
        self.world.previous = self.world.previous or self.world.configuration

    def _adoption_finish(self: Any) -> None:
        self.machine.kept = replace(self.machine.kept, stage="taken")
        if self["IS_HEALTHY"]:
            self.machine.last_good = self.machine.current

    def _adoption_give_back(self: Any) -> None:
        machine, kept = self.machine, self.machine.kept
        if kept is None:
            return
        machine.identity, machine.initial = kept.identity, kept.initial
        machine.current = machine.last_good = kept.file_set
        machine.kept = replace(kept, stage="")  # its certificates are still in the former file set
        if machine.running != kept.file_set:
            machine.start()
