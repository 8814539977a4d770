"""The connections of simulated clients to the members.

A connection keeps the user and the CA of its handshake until one of the two processes ends. The firewall applies to
every packet.
"""

import re
from ipaddress import ip_address, ip_network

from tests.walk.certificates import authorities_in, common_name, dns_names, leaf_of, signer_of, verifies
from tests.walk.configuration import DB_PREFIX, client_address
from tests.walk.users import Users
from tests.walk.world import Connection, Node, Watch, World

WATCHES = (Watch("other", "/other/"), Watch("other", "/app/"), Watch("stranger", "/app/"))


def user_of(node: Node) -> str:
    """Return the common name of the client's certificate file, or an empty string."""
    return common_name(node.files.get("client.crt", ""))


def is_allowed(world: World, host: str, member: str) -> bool:
    """Return whether the member's firewall accepts packets from this client host."""
    machine = world.machines[member]
    rule = re.search(r"saddr { (.*) } tcp dport 2379 accept", machine.files)
    networks = rule[1].split(", ") if rule else ["0.0.0.0/0"]
    return not machine.closed and any(ip_address(client_address(host)) in ip_network(one) for one in networks)


def can_connect(world: World, host: str, member: str, authorities: str, certificate: str) -> bool:
    """Return whether a new handshake with these files succeeds."""
    machine = world.machines[member]
    if not machine.opened or not is_allowed(world, host, member):
        return False
    trusted, chain = authorities_in(machine.current.files["client-ca"]), machine.served_files["server"]
    if machine.current.credentials.endswith("-new"):  # the phase `check` tries the newest CA alone
        trusted, chain = [max(trusted)], leaf_of(chain)
    return verifies(authorities, chain) and signer_of(certificate) in trusted


def _finds(world: World, node: Node, member: str) -> bool:
    machine = world.machines[member]
    served = dns_names(machine.served_files["server"]) if machine.current and node.has_dns else ()
    return all(name in served for name in node.names if name.startswith(member))


def reachable_anew(world: World, host: str) -> list[str]:
    """Return the members to which the client's process could open a connection now."""
    node = world.nodes[host]
    authorities, members = node.loaded or ("", ())
    certificate = node.files.get("client.crt", "")
    return [
        member
        for member in members
        if _finds(world, node, member) and can_connect(world, host, member, authorities, certificate)
    ]


def reconnect(world: World) -> None:
    """End the connections of members that have stopped, and open those that are missing."""
    for host, node in world.nodes.items():
        node.connections = {
            member: connection
            for member, connection in node.connections.items()
            if world.machines[member].running and world.machines[member].stops == connection.stops
        }
        if node.loaded and len(node.connections) < len(node.loaded[1]):
            for member in reachable_anew(world, host):
                node.connections.setdefault(member, Connection(user_of(node), world.machines[member].stops))


def open_watches(world: World) -> None:
    """Let clients open every watch that a member permits, as soon as the stack has handed out client files."""
    if not (world.stack.client_files or world.configuration.adopt):
        return
    for machine in world.machines.values():
        if machine.opened and not machine.closed:
            machine.watches |= {watch for watch in WATCHES if machine.data.users.can_read(*watch)}


def _is_permitted(node: Node, connection: Connection, users: Users, right: str) -> bool:
    """A client of the gateway has a certificate without a user, and logs in with its password."""
    by_password = [user for user, password in users.passwords.items() if password == node.files.get("password")]
    return any(users.allows(user, right) for user in ([connection.user] if connection.user else ["", *by_password]))


def works(world: World, host: str) -> bool:
    """Return whether the client's requests succeed. It spreads them over all connections that are alive."""
    node = world.nodes[host]
    if node.loaded is None or node.is_broken or node.power == "lost":
        return False
    mounts = tuple(re.findall(r"mountPath: (.*)", node.manifest))
    if not all(path.startswith(mounts) for path in re.findall(r"file=(.*)", node.manifest)):
        return False
    right = "root" if node.manifest else f"readwrite {DB_PREFIX}"
    answers = [
        _is_permitted(node, connection, world.machines[member].data.users, right)
        for member, connection in node.connections.items()
        if world.has_quorum(member) and member in world.cluster_of(member).voters and is_allowed(world, host, member)
    ]
    return bool(answers) and all(answers)
