"""`observe`: prints everything that is read from the hosts."""

from etcd_cluster.cli.shared.declaration import CommandGroup, Scope, Subcommand
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired


async def show_observation(_options: CommandOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Observe the hosts and return the observation as JSON, even without --json."""
    observation = await observe_with_clients(desired, hosts)
    return Answer(observation.model_dump_json(indent=2))


COMMAND = Subcommand(
    name="observe",
    group=CommandGroup.LOOK,
    summary="show everything that is read from the hosts, as JSON",
    example="--stack production",
    changes=Scope.NOTHING,
    options=CommandOptions,
    action=OnHosts(show_observation, with_clients=True),
)
