"""Reads the last good file sets from the hosts."""

import asyncio
import base64
from collections.abc import Iterable

from etcd_cluster.observe.certificates import parse_certificates
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.accounts import ROOT
from etcd_cluster.state.desired import FileSet
from etcd_cluster.state.restores import LastGood


async def read_last_good(names: Iterable[str], hosts: Hosts) -> dict[str, LastGood]:
    """Return the file set with which each member was last healthy, omitting those without one."""
    members = list(names)
    outputs = await asyncio.gather(*(hosts.run(name, Script("last_good")) for name in members))
    file_sets = zip(members, map(_parse_last_good, outputs), strict=True)
    return {name: file_set for name, file_set in file_sets if file_set}


def _parse_last_good(printed: str) -> LastGood | None:
    """Parse last_good.sh's output. Return None if it is empty or a certificate is damaged."""
    try:
        values = dict(line.split(" ", 1) for line in printed.splitlines())
        certificates = parse_certificates(base64.b64decode(values.pop("certificates")))
        configuration = base64.b64decode(values.pop("configuration")).decode()
        first_expiry = min(certificate.expires for certificate in certificates)
        return LastGood(
            file_set=FileSet.model_validate(values),
            configuration=configuration,
            expires=first_expiry.timestamp(),
            has_root_tools=certificates[-1].common_name == ROOT,
        )
    except KeyError, ValueError:
        return None
