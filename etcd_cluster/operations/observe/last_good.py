"""Reads the last good revisions from the hosts."""

import asyncio
import base64
from collections.abc import Iterable

from cryptography import x509

from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Revision
from etcd_cluster.operations.state.restores import LastGood


async def read_last_good(names: Iterable[str], hosts: Hosts) -> dict[str, LastGood]:
    """The last good revisions, by the names of the members that have one."""
    members = list(names)
    printed = await asyncio.gather(*(hosts.run(name, Script("last_good")) for name in members))
    return {
        name: revision
        for name, text in zip(members, printed, strict=True)
        if (revision := _parse(text))
    }


def _parse(printed: str) -> LastGood | None:
    """None if there is none, or if its certificates are damaged."""
    try:
        values = dict(line.split(" ", 1) for line in printed.splitlines())
        certificates = x509.load_pem_x509_certificates(base64.b64decode(values.pop("certificates")))
        configuration = base64.b64decode(values.pop("configuration")).decode()
        return LastGood(
            revision=Revision.model_validate(values),
            configuration=configuration,
            expires=min(
                certificate.not_valid_after_utc for certificate in certificates
            ).timestamp(),
        )
    except (KeyError, ValueError):
        return None
