"""Reads the history of a cluster from its hosts."""

import asyncio
from collections.abc import Collection

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.history import HistoryEntry, merged_history


async def read_history(
    names: Collection[str], hosts: Hosts, seconds: float
) -> tuple[list[HistoryEntry], dict[str, str]]:
    """Return the runs that any of these hosts knows, and why the other hosts were not read."""
    unread = {}

    async def read(name: str) -> str:
        try:
            return await hosts.run(name, Script("read_history"), seconds)
        except (UnreachableError, ScriptError) as error:
            unread[name] = error.reason
            return ""

    return merged_history(await asyncio.gather(*map(read, names))), unread
