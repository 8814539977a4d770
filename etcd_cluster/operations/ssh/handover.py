"""Keeps a connection for a moment, so that the next look at the same host needs no second login."""

import asyncio
from collections.abc import Mapping
from weakref import WeakKeyDictionary

from etcd_cluster.operations.ssh.library import asyncssh
from etcd_cluster.operations.state.desired import SshAccess

SECONDS = 10.0

# The connection to a host, and that to its jump host.
Route = Mapping[SshAccess, asyncssh.SSHClientConnection]
_kept: WeakKeyDictionary[asyncio.AbstractEventLoop, dict[SshAccess, Route]] = WeakKeyDictionary()


def keep_route(access: SshAccess, route: Route) -> None:
    """Closes the connections soon, unless `take_route` gets them before."""
    loop = asyncio.get_running_loop()
    close_route(take_route(access))
    _kept.setdefault(loop, {})[access] = route
    loop.call_later(SECONDS, _close_if_kept, access, route)


def take_route(access: SshAccess) -> Route:
    """The kept connections for this host, if there are any. The caller closes them."""
    return _kept.get(asyncio.get_running_loop(), {}).pop(access, {})


def close_route(route: Route) -> None:
    """Ends the connections at once."""
    for connection in route.values():
        connection.abort()


def _close_if_kept(access: SshAccess, route: Route) -> None:
    if _kept[asyncio.get_running_loop()].get(access) is route:
        close_route(take_route(access))
