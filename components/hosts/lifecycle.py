"""Stops a member before its machine is deleted, and waits for it after its machine was replaced."""

import json
import shlex
from typing import Any

import pulumi

from etcd_cluster.components import operation
from etcd_cluster.components.component import Component
from etcd_cluster.remote.host import SshTarget


class Lifecycle(Component):
    """`shutdown` runs before the machine is deleted. `guard` delays the next machine until this member is healthy.

    Their input has only this host, so that a change of another host does not run them.
    """

    guard: pulumi.Resource
    shutdown: pulumi.Resource

    def __init__(
        self,
        name: str,
        host: SshTarget,
        cluster: dict[str, Any],
        *,
        sentinel: pulumi.Resource,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:hosts:Lifecycle", name, opts)
        stdin = operation.targets(cluster, [operation.target(host)])
        self.shutdown = operation.local_command(
            f"{name}-shutdown",
            stdin=stdin,
            delete=operation.command_line("shutdown", host.name),
            triggers=[host.identity],
            opts=self.child(deleted_with=sentinel, depends_on=list(host.resources)),
        )
        self.guard = operation.local_command(
            f"{name}-guard",
            stdin=stdin,
            create=pulumi.Output.from_input(host.identity).apply(_same_output),
            update=operation.command_line("guard", host.name),
            remembers=True,  # the machine: if it is the same as before, and has no cluster, guard does not wait for it
            opts=self.child(),
        )
        self.register_outputs({})


def _same_output(identity: str) -> str:
    """A command with the same output as `guard` for this machine."""
    return f"echo {shlex.quote(json.dumps({'host_identity': identity}))}"
