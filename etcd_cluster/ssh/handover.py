"""Passes on what one use of a host leaves for the next: its connection, or its silence."""

import asyncio
from collections.abc import Mapping
from math import inf
from weakref import WeakKeyDictionary

from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.state.desired import SshAccess

SECONDS = 10.0

# The connection to a host, and that to its jump host.
Route = Mapping[SshAccess, asyncssh.SSHClientConnection]
_kept: WeakKeyDictionary[asyncio.AbstractEventLoop, dict[SshAccess, Route]] = WeakKeyDictionary()
_silent: WeakKeyDictionary[asyncio.AbstractEventLoop, dict[SshAccess, float]] = WeakKeyDictionary()


def keep_route(access: SshAccess, route: Route) -> None:
    """Keep a host's SSH connections open for `take_route`, and close them after SECONDS."""
    loop = asyncio.get_running_loop()
    close_route(take_route(access))
    _kept.setdefault(loop, {})[access] = route
    loop.call_later(SECONDS, _close_if_kept, access, route)


def take_route(access: SshAccess) -> Route:
    """Return the connections that `keep_route` kept for a host, or {}. The caller closes them."""
    return _kept.get(asyncio.get_running_loop(), {}).pop(access, {})


def close_route(route: Route) -> None:
    """Abort the SSH connections to a host and to its jump hosts."""
    for connection in route.values():
        connection.abort()


def _close_if_kept(access: SshAccess, route: Route) -> None:
    if _kept[asyncio.get_running_loop()].get(access) is route:
        close_route(take_route(access))


def note_silence(access: SshAccess) -> None:
    """Record that the host has not accepted a TCP connection within the time limit."""
    loop = asyncio.get_running_loop()
    _silent.setdefault(loop, {})[access] = loop.time()


def was_just_silent(access: SshAccess) -> bool:
    """Return whether `note_silence` was called for the host in the last SECONDS."""
    loop = asyncio.get_running_loop()
    return loop.time() < _silent.get(loop, {}).get(access, -inf) + SECONDS
