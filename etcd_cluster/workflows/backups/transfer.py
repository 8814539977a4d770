"""Transfers snapshots, which contain all the cluster's secrets, between hosts and this machine."""

import base64
import os
from collections.abc import AsyncGenerator
from typing import IO

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.units import size_text
from etcd_cluster.etcd import paths
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.host_lock import HEARTBEAT_TIMEOUT
from etcd_cluster.ssh.interface import Hosts, Session
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, ObservedHost

PART = 4 << 20  # bytes per chunk
ANSWER = 120.0  # timeout for one chunk, in seconds
QUIET = 10.0  # seconds between two lines of progress
RESTORED = str(paths.ROOT / "restore/etcd.db")  # the snapshot of a restore, on each host


async def snapshot_parts(
    name: str, desired: Desired, observation: Observation, hosts: Hosts
) -> AsyncGenerator[bytes]:
    """Save a new snapshot on this member's host, and yield its content in chunks.

    If etcd does not respond, the snapshot is made from a copy of its data, and may lack the latest
    writes.
    """
    printed = await hosts.run(name, _save_script(observation[name], desired), desired.limits.whole)
    values = {"FILE": printed.strip(), "PART": str(PART), "SILENCE": str(HEARTBEAT_TIMEOUT)}
    session = await hosts.open_session(name, Script("send_snapshot", values))
    try:
        while part := base64.b64decode(await session.ask("", ANSWER)):
            yield part
    finally:
        await session.end()


def _save_script(host: ObservedHost, desired: Desired) -> Script:
    """Return the script that saves a snapshot on the host and prints its path."""
    seconds = str(int(desired.limits.whole))
    if not host.status:
        values = {"NAME": host.name, "SECONDS_EACH": seconds}
        return Script("rescue_snapshot", values)
    values = {
        "ENDPOINT": desired.member(host.name).loopback_client_url,
        "NAME": "last.db",
        "SIZE": str(host.status.db_size),
        "SECONDS_EACH": seconds,
    }
    return Script("snapshot", values)


async def send_snapshot(file: IO[bytes], sha256: str, name: str, hosts: Hosts, path: str) -> None:
    """Copy the file to `path` on the member's host, unless an identical one is already there.

    The same open file can be sent to several hosts concurrently.
    """
    size = os.fstat(file.fileno()).st_size
    values = {
        "FILE": path,
        "SIZE": str(size),
        "SHA256": sha256,
        "SILENCE": str(HEARTBEAT_TIMEOUT),
    }
    session = await hosts.open_session(name, Script("receive_file", values))
    try:
        if session.first_line != "there":
            await _send_parts(file, size, name, session, hosts)
    finally:
        await session.end()


async def _send_parts(
    file: IO[bytes], size: int, name: str, session: Session, hosts: Hosts
) -> None:
    reported_at = hosts.clock()
    sent = 0
    while part := os.pread(file.fileno(), PART, sent):
        await session.ask(base64.b64encode(part).decode(), ANSWER)
        sent += len(part)
        if hosts.clock() - reported_at > QUIET:
            reported_at = hosts.clock()
            print_progress(f"{name}: received {size_text(sent)} of {size_text(size)}")
    if "done" not in await session.ask("", ANSWER):
        problem = f"{name}: the snapshot was damaged on its way to the host."
        raise OperationError(problem, fix_option(AGAIN))
