"""`clients`: shows who can reach the cluster, and with which permissions."""

from collections.abc import Iterator

from etcd_cluster.cli.shared.declaration import CommandGroup, Scope, Subcommand
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.local.tables import draw_table
from etcd_cluster.observe.accounts import read_accounts
from etcd_cluster.observe.cluster import observe
from etcd_cluster.plan.findings.verdict import EXIT_NEEDS_ATTENTION
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack import export
from etcd_cluster.stack.client_record import update_client_files
from etcd_cluster.state.client_copies import iso_date
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.status.clients import ClientList, ListedClient, list_clients

COLUMNS = ("client", "origin", "permissions", "certificate until", "hosts")
AUTHENTICATION = {True: "on", False: "off", None: "not known"}
NOTES = {
    "removed": "removed: its private key passes TLS until the CAs are rotated "
    f"({manual_page('certificates')})",
    "unknown": f"unknown: an etcd user that is not in the configuration ({manual_page('access')})",
}


class ClientsOptions(CommandOptions):
    """The options of `clients`."""

    @property
    def reads_stack_once(self) -> bool:
        """True, because `clients` changes nothing in the stack and checks the hosts only once."""
        return True


async def show_clients(options: ClientsOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Return the clients as a table or JSON, with exit code 4 if etcd's users cannot be read."""
    if options.stack:
        update_client_files(export.read_cluster(options.stack, desired.cluster), desired)
    observed = await read_accounts(await observe(desired, hosts), desired, hosts)
    listed = list_clients(observed, desired)
    code = EXIT_NEEDS_ATTENTION if listed.not_checked else 0
    if options.json:
        return Answer(listed.model_dump_json(indent=2), code)
    title = (
        f"{listed.cluster}: authentication is {AUTHENTICATION[listed.authentication]}, and clients "
        f"can connect from {', '.join(listed.client_networks) or 'any address'}"
    )
    return Answer(draw_table(title, COLUMNS, list(map(_row, listed.clients)), _notes(listed)), code)


def _row(client: ListedClient) -> tuple[str, ...]:
    permissions = ("not checked",) if client.permissions is None else client.permissions
    return (
        client.name,
        client.origin,
        "\n".join(permissions) or "none",
        iso_date(client.expires) if client.expires else "-",
        ", ".join(client.hosts) or "-",
    )


def _notes(listed: ClientList) -> Iterator[str]:
    origins = {client.origin for client in listed.clients}
    yield from (note for origin, note in NOTES.items() if origin in origins)
    if listed.not_checked:
        yield f"the users of etcd cannot be read: {listed.not_checked}"


COMMAND = Subcommand(
    name="clients",
    group=CommandGroup.LOOK,
    summary="show who can reach the cluster, and with which permissions",
    example="--stack production",
    changes=Scope.LOCAL_FILES,
    options=ClientsOptions,
    action=OnHosts(show_clients, with_clients=True),
)
