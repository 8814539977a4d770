"""The scripts of an adoption on a simulated host. The model has only the etcd of another stack as a former one."""

import base64
import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import cache
from ipaddress import ip_address
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519

from tests.helpers.desired_states import etcd
from tests.walk.accounts import DENIED, are_tools_root
from tests.walk.observed import CLOCK, members_json, status_json
from tests.walk.world import Kept

READING = {"adoption_process", "adoption_files", "adoption_ask"}


@cache
def _certificate(name: str) -> str:
    key, subject, now = ed25519.Ed25519PrivateKey.generate(), x509.Name([]), datetime.fromtimestamp(CLOCK, UTC)
    addresses = [x509.IPAddress(ip_address(address)) for address in ("127.0.0.1", etcd(name).address)]
    builder = x509.CertificateBuilder(subject, subject, key.public_key(), 1, now, now + timedelta(days=365))
    made = builder.add_extension(x509.SubjectAlternativeName(addresses), critical=False).sign(key, None)
    return made.public_bytes(serialization.Encoding.PEM).decode()


def _printed(**values: str) -> str:
    return "".join(f"{name} {base64.b64encode(text.encode()).decode()}\n" for name, text in values.items())


class AdoptionScripts:
    """A part of `Shell`."""

    def _adoption_process(self: Any) -> str:
        member = etcd(self.name)
        files = [f"--{port}{file}-file=/f" for port in ("", "peer-") for file in ("cert", "key", "trusted-ca")]
        urls = [f"--listen-client-urls={member.client_url}", f"--listen-peer-urls={member.peer_url}"]
        return _printed(
            pid="7",
            arguments="\0".join(["etcd", "--client-cert-auth", *files, *urls]),
            owner="1:1 etcd",
            data="/opt/etcd/data",
            log="/opt/etcd/data/member/wal",
            own_data="/opt/etcd/data",
            mounts="/\n/\n/\n/",
            unit="MainPID=7\nFragmentPath=/etc/systemd/system/etcd.service",
            etcdctl="etcdctl",
        )

    def _adoption_files(self: Any) -> str:
        return _printed(**{f"certificates{number}": _certificate(self.name) for number in range(4)})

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
            signer, trusted = machine.certificates
            saved = (machine.identity, machine.initial, machine.current)
            machine.kept = Kept("begun", self["TOKEN"], self["RECORD"], signer, trusted, *saved)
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
