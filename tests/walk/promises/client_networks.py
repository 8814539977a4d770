"""After a successful run, the client port of each member that it reached admits only members and `client_networks`."""

from collections.abc import Iterator
from ipaddress import ip_address, ip_network
from typing import TYPE_CHECKING

from tests.walk.configuration import CLIENT_HOSTS, client_address
from tests.walk.connections import is_allowed
from tests.walk.world import World

if TYPE_CHECKING:
    from tests.walk.commands import Outcome


def check(_: World, after: World, outcome: Outcome) -> Iterator[str]:
    networks = list(map(ip_network, after.configuration.networks))
    if outcome.line[:2] != ("pulumi", "up") or outcome.code or not networks:
        return
    outside = [host for host in CLIENT_HOSTS if not any(ip_address(client_address(host)) in one for one in networks)]
    for name in after.configuration.names:
        is_skipped = not after.machines[name].is_accessible or f"were skipped: {name}" in outcome.progress
        if not is_skipped and (admitted := [host for host in outside if is_allowed(after, host, name)]):
            yield f"promise: client_networks excludes {admitted}, but {name} admits them"
