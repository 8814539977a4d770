"""Stops a member before its machine is deleted, and waits for it after a replacement.

`guard` and `shutdown` get only the access to their own host, so a changed setting or an added
member does not run them. The next VM waits for this guard through `in_turn`: with the guard's
output in its triggers, Pulumi would replace both members at once.
"""

import json
import shlex
from dataclasses import replace

import pulumi

from etcd_cluster.components.bridge.local_commands import local_command, subcommand_line
from etcd_cluster.components.bridge.operation_input import DesiredInput, member_input
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.remote.host import SshTarget


class Lifecycle(Component):
    """The commands that stop a member before its machine is replaced, and wait for it afterwards.

    `shutdown` runs before the machine is deleted. `guard` delays the next machine until this member
    is healthy. Their input has only this host, so that a change of another host does not run them.
    """

    guard: pulumi.Resource
    shutdown: pulumi.Resource

    def __init__(
        self,
        name: str,
        host: SshTarget,
        common: DesiredInput,
        *,
        sentinel: pulumi.Resource,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:hosts:Lifecycle", name, opts)
        stdin = replace(common, members=[member_input(host)]).as_stdin()
        self.shutdown = local_command(
            f"{name}-shutdown",
            stdin=stdin,
            delete=subcommand_line("shutdown", host.name),
            triggers=[host.identity],
            opts=self.child(deleted_with=sentinel, depends_on=list(host.resources)),
        )
        self.guard = local_command(
            f"{name}-guard",
            stdin=stdin,
            create=pulumi.Output.from_input(host.identity).apply(_echo_command),
            update=subcommand_line("guard", host.name),
            # It remembers the machine, and does not wait if that is unchanged.
            remembers=True,
            opts=self.child(),
        )
        self.register_outputs({})


def _echo_command(identity: str) -> str:
    """Return a shell command that prints `identity` as JSON, under the key `host_identity`."""
    return f"echo {shlex.quote(json.dumps({'host_identity': identity}))}"
