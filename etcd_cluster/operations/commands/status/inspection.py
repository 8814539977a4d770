"""Facts about a host that only `status` shows: quota, certificates, changed files."""

import asyncio
import base64
import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import datetime

from cryptography import x509
from cryptography.x509.oid import NameOID
from pydantic import Field

from etcd_cluster.operations.errors import ScriptError, UnreachableError
from etcd_cluster.operations.ssh.etcdctl import TEST_KEY
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.accounts import READ, Accounts, Permission
from etcd_cluster.operations.state.desired import Desired, Record


class Inspection(Record):
    """One reachable host."""

    since: float | None = None  # start time of the process, in seconds since 1970
    quota: int | None = None  # the quota of the database, in bytes
    # When each certificate expires. `peer-ca` is the oldest authority in that file, `peer-ca-g2` another one.
    certificates: Mapping[str, datetime] = Field(default={})
    changed: tuple[str, ...] = ()  # files that were changed after their installation
    held: str = ""  # the run that has locked this host
    denied: bool = False  # authentication is on, and the tools certificate of this host does not have the role root
    accounts: Accounts | None = (
        None  # of the clients, if authentication is on and this host can read them
    )


async def inspect_hosts(desired: Desired, hosts: Hosts) -> dict[str, Inspection]:
    """All reachable hosts, by the names of their members."""
    names = [target.name for target in desired.members]
    looks = await asyncio.gather(*(_inspect(name, desired, hosts) for name in names))
    return {name: look for name, look in zip(names, looks, strict=True) if look is not None}


async def _inspect(name: str, desired: Desired, hosts: Hosts) -> Inspection | None:
    endpoint = desired.member(name).loopback_client_url
    script = Script(
        "inspect",
        {"ENDPOINT": endpoint, "CLIENTS": " ".join(desired.clients), "TEST_KEY": TEST_KEY},
    )
    try:
        return parse_inspection(await hosts.run(name, script, desired.limits.observe))
    except (UnreachableError, ScriptError):
        return None  # `observe` reports the problem of this host


def parse_inspection(printed: str) -> Inspection:
    """Parses the output of inspect.sh."""
    lines = [line.split(" ", 1) for line in printed.splitlines() if " " in line]
    certificates = dict(value.split(" ", 1) for word, value in lines if word == "certificate")
    return Inspection(
        since=next((float(value) for word, value in lines if word == "since"), None),
        quota=next(
            (int(value) for word, value in lines if word == "quota" and value.isdigit()), None
        ),
        certificates={
            name: end
            for file, encoded in certificates.items()
            for name, end in _ends(file, encoded)
        },
        changed=tuple(sorted(value for word, value in lines if word == "changed")),
        held=next((value for word, value in lines if word == "held"), ""),
        denied=["authentication", "denied"] in lines,
        accounts=_accounts(lines) if ["authentication", "on"] in lines else None,
    )


def _accounts(lines: list[list[str]]) -> Accounts | None:
    """The users and roles in the output; None if etcd did not answer every question."""
    users = [value.split(" ", 1) for word, value in lines if word == "user"]
    roles = [value.split(" ", 1) for word, value in lines if word == "role"]
    try:
        return Accounts(
            users={name: json.loads(answer).get("roles", ()) for name, answer in users},
            roles={name: _permissions(answer) for answer, name in roles},
        )
    except ValueError:
        return None


def _permissions(answer: str) -> tuple[Permission, ...]:
    return tuple(
        Permission(
            kind=one.get("permType", READ),
            key=base64.b64decode(one.get("key", "")).decode(errors="replace"),
        )
        for one in json.loads(answer).get("perm", ())
    )


def _ends(file: str, encoded: str) -> Iterator[tuple[str, datetime]]:
    """When the certificates in this file expire; none if the file is not valid: then it is in `changed`."""
    with suppress(ValueError, IndexError):
        first, *others = x509.load_pem_x509_certificates(base64.b64decode(encoded))
        yield file, first.not_valid_after_utc
        if file.endswith("-ca"):
            for one in others:
                generation = str(
                    one.subject.get_attributes_for_oid(NameOID.COMMON_NAME)[0].value
                ).split()[-1]
                yield f"{file}-{generation}", one.not_valid_after_utc
