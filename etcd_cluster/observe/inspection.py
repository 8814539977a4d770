"""Runs inspect.sh, and parses its output."""

import asyncio
import base64
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import datetime
from typing import get_args

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.observe.certificates import parse_certificates
from etcd_cluster.observe.cluster import request_seconds
from etcd_cluster.observe.past import parse_past
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.inspection import HostSetup, Inspection, Probe


async def inspect_hosts(
    names: Sequence[str], desired: Desired, hosts: Hosts, *, whole: bool, writer: str = ""
) -> dict[str, Inspection]:
    """Inspect the hosts' files, certificates and journals. Failures are reported in `problem`.

    The results are keyed by member name. With `whole`, hosts read every byte of their etcd release.
    The host `writer` also tries a write.
    """
    values = {
        "PORTS": f"{desired.client_port} {desired.peer_port}",
        "METRICS_PORT": str(desired.metrics_port),
        "SECONDS_EACH": str(request_seconds(desired)),
        "WHOLE": "yes" if whole else "",
    }

    async def inspect(name: str) -> Inspection:
        endpoint = desired.member(name).loopback_client_url
        own = {"ENDPOINT": endpoint, "WRITE": "yes" if name == writer else ""}
        script = Script("inspect", values | own)
        try:
            return parse_inspection(await hosts.run(name, script, desired.limits.observe))
        except (UnreachableError, ScriptError) as error:
            return Inspection(problem=error.reason)

    return dict(zip(names, await asyncio.gather(*map(inspect, names)), strict=True))


def parse_inspection(printed: str) -> Inspection:
    """Parse what inspect.sh printed about a host's files, certificates and journal."""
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
        deleted=tuple(values["deleted"]),
        other_edits=tuple(values["edited"]),
        held=next(iter(values["held"]), ""),
        denied="denied" in values["authentication"],
        has_authentication=bool(values["authentication"]),
        unreadable=tuple(values["unreadable"]),
        passing_mount="".join(values["passing_mount"]),
        passing_ports=tuple(map(int, values["passing_port"])),
        metrics_holder="".join(values["metrics_holder"]),
        store=tuple(values["store"]),
        setup=next(map(_parse_setup, values["setup"]), None),
        past=parse_past(values["past"], int("".join(values["restarts"]) or 0)),
        resent={peer: int(percent) for peer, percent in map(str.split, values["resent"])},
        descriptors=next(map(_parse_descriptors, values["descriptors"]), None),
        write_error="".join(values["write_error"]),
        failed_probes=_parse_failures(values["unchecked"]),
    )


def _parse_descriptors(line: str) -> tuple[int, int] | None:
    used, limit = line.split()
    return (int(used), int(limit)) if limit.isdigit() else None


def _parse_setup(line: str) -> HostSetup:
    time, _, digest = line.partition(" ")
    return HostSetup(time=int(time), digest=digest)


def _parse_failures(lines: list[str]) -> dict[Probe, str]:
    reasons = dict(line.split(" ", 1) for line in lines)
    return {probe: reasons[probe] for probe in get_args(Probe) if probe in reasons}


def _parse_certificates(lines: list[str]) -> dict[str, datetime]:
    expiries: dict[str, datetime] = {}
    for line in lines:
        file, encoded = line.split(" ", 1)
        expiries.update(_expiries_in_file(file, encoded))
    return expiries


def _expiries_in_file(file: str, encoded: str) -> Iterator[tuple[str, datetime]]:
    """Yield (name, expiry) for the certificates in a file, whose content is base64 in `encoded`.

    An invalid file yields nothing, because the inspection already reports it as a modified file.
    """
    with suppress(ValueError, IndexError):
        first, *others = parse_certificates(base64.b64decode(encoded))
        yield file, first.expires
        if file.endswith("-ca"):
            for authority in others:
                generation = authority.common_name.split()[-1]
                yield f"{file}-{generation}", authority.expires
