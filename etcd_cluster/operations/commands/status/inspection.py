"""Facts about a host that only `status` shows: quota, certificates, changed files."""

import asyncio
import base64
from collections import defaultdict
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
from etcd_cluster.operations.state.desired import Desired, Record


class Inspection(Record):
    """One reachable host."""

    since: float | None = None  # start time of the process, in seconds since 1970
    quota: int | None = None  # the quota of the database, in bytes
    # When each certificate expires. `peer-ca` is the oldest authority in that file, `peer-ca-g2`
    # another one.
    certificates: Mapping[str, datetime] = Field(default={})
    changed: tuple[str, ...] = ()  # files that were changed after their installation
    held: str = ""  # the run that has locked this host
    # Authentication is on, and the tools certificate of this host does not have the role root.
    denied: bool = False
    has_authentication: bool = False


async def inspect_hosts(desired: Desired, hosts: Hosts) -> dict[str, Inspection]:
    """All reachable hosts, by the names of their members."""
    results = await asyncio.gather(*(_inspect_host(name, desired, hosts) for name in desired.names))
    by_name = zip(desired.names, results, strict=True)
    return {name: inspection for name, inspection in by_name if inspection is not None}


async def _inspect_host(name: str, desired: Desired, hosts: Hosts) -> Inspection | None:
    values = {"ENDPOINT": desired.member(name).loopback_client_url, "TEST_KEY": TEST_KEY}
    try:
        printed = await hosts.run(name, Script("inspect", values), desired.limits.observe)
    except (UnreachableError, ScriptError):
        return None  # `observe` reports the problem of this host
    return parse_inspection(printed)


def parse_inspection(printed: str) -> Inspection:
    """Parses the output of inspect.sh. Each line has a word, and then a value."""
    values: defaultdict[str, list[str]] = defaultdict(list)
    for line in printed.splitlines():
        word, blank, value = line.partition(" ")
        if blank:
            values[word].append(value)
    quotas = filter(str.isdigit, values["quota"])
    return Inspection(
        since=next(map(float, values["since"]), None),
        quota=next(map(int, quotas), None),
        certificates=_parse_certificates(values["certificate"]),
        changed=tuple(sorted(values["changed"])),
        held=next(iter(values["held"]), ""),
        denied="denied" in values["authentication"],
        has_authentication=bool(values["authentication"]),
    )


def _parse_certificates(lines: list[str]) -> dict[str, datetime]:
    expiries: dict[str, datetime] = {}
    for line in lines:
        file, encoded = line.split(" ", 1)
        expiries.update(_expiries_in_file(file, encoded))
    return expiries


def _expiries_in_file(file: str, encoded: str) -> Iterator[tuple[str, datetime]]:
    """When the certificates expire. A file that is not valid has none, and is in `changed`."""
    with suppress(ValueError, IndexError):
        first, *others = x509.load_pem_x509_certificates(base64.b64decode(encoded))
        yield file, first.not_valid_after_utc
        if file.endswith("-ca"):
            for authority in others:
                common_name = authority.subject.get_attributes_for_oid(NameOID.COMMON_NAME)[0]
                generation = str(common_name.value).split()[-1]
                yield f"{file}-{generation}", authority.not_valid_after_utc
