"""Moves snapshots between the hosts and this machine. They have all secrets of the cluster."""

import base64
import os
from collections.abc import AsyncGenerator
from typing import IO

from etcd_cluster.etcd import paths
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.host_lock import HEARTBEAT_TIMEOUT
from etcd_cluster.operations.ssh.interface import Hosts, Session
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, way
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.units import size_text

PART = 4 << 20  # bytes that travel at once
ANSWER = 120.0  # seconds for one part
QUIET = 10.0  # seconds between two lines of progress
RESTORED = str(paths.ROOT / "restore/etcd.db")  # the snapshot of a restore, on each host


async def snapshot_parts(
    name: str, desired: Desired, seen: Observation, hosts: Hosts
) -> AsyncGenerator[bytes]:
    """The parts of a new snapshot of this member.

    If etcd does not answer, the snapshot comes from a copy of its data: its last writes can be missing there.
    """
    status, limit = seen[name].status, desired.limits.whole
    if status:
        values = {
            "ENDPOINT": desired.member(name).loopback_client_url,
            "NAME": "last.db",
            "SIZE": str(status.db_size),
            "SECONDS_EACH": str(int(limit)),
        }
        save = Script("snapshot", values, parts=("checksum",))
    else:
        save = Script(
            "rescue_snapshot", {"NAME": name, "SECONDS_EACH": str(int(limit))}, parts=("sandbox",)
        )
    file = (await hosts.run(name, save, limit)).strip()
    sent = {"FILE": file, "PART": str(PART), "SILENCE": str(HEARTBEAT_TIMEOUT)}
    session = await hosts.open_session(name, Script("send_snapshot", sent))
    try:
        while part := base64.b64decode(await session.ask("", ANSWER)):
            yield part
    finally:
        await session.end()


async def send_snapshot(file: IO[bytes], sha256: str, name: str, hosts: Hosts) -> None:
    """Copies this file to the host of the member, unless it is there. Other hosts can get it at the same time."""
    whole = os.fstat(file.fileno()).st_size
    values = {
        "FILE": RESTORED,
        "SIZE": str(whole),
        "SHA256": sha256,
        "SILENCE": str(HEARTBEAT_TIMEOUT),
    }
    session = await hosts.open_session(name, Script("receive_file", values))
    try:
        if session.first_line != "there":
            await _send(file, whole, name, session, hosts)
    finally:
        await session.end()


async def _send(file: IO[bytes], whole: int, name: str, session: Session, hosts: Hosts) -> None:
    reported, sent = hosts.clock(), 0
    while part := os.pread(file.fileno(), PART, sent):
        await session.ask(base64.b64encode(part).decode(), ANSWER)
        sent += len(part)
        if hosts.clock() - reported > QUIET:
            reported = hosts.clock()
            print_progress(f"{name}: received {size_text(sent)} of {size_text(whole)}")
    if "done" not in await session.ask("", ANSWER):
        raise OperationError(
            f"{name}: the snapshot was damaged on its way to the host.", way(AGAIN)
        )
