"""The TCP connections of a host, from the output of `ss -Htnp state established`. Pure."""

import re
from dataclasses import dataclass

_LINE = re.compile(r'^\d+ +\d+ +(\S+) +(\S+)(?:.*users:\(\("([^"]+)")?', re.MULTILINE)


@dataclass(frozen=True)
class Socket:
    """One end of a connection. `local` and `peer` are ADDRESS:PORT."""

    local: str
    peer: str
    program: str  # empty if the host does not know it

    @property
    def peer_address(self) -> str:
        """The address without port and brackets; an IPv4 address also if the socket is IPv6."""
        return self.peer.rpartition(":")[0].strip("[]").removeprefix("::ffff:")

    def is_at(self, port: int) -> bool:
        """Return whether this is an incoming connection to the local `port`."""
        return self.local.endswith(f":{port}")

    def leads_to(self, port: int) -> bool:
        """Return whether this is an outgoing connection to `port` on any host."""
        return self.peer.endswith(f":{port}")


def parse_sockets(printed: str) -> list[Socket]:
    """Parse the socket lines in a script's output, skipping all other lines."""
    return [Socket(*fields) for fields in _LINE.findall(printed)]
