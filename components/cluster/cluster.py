"""The running cluster: its members, and every change of them. operations/ makes all decisions."""

import json
import shlex
from collections.abc import Mapping
from typing import Any

import pulumi
import pulumi_command as command

from etcd_cluster.components import operation
from etcd_cluster.components.cluster.preview import ClusterCheck, mark
from etcd_cluster.components.component import Component
from etcd_cluster.components.hosts.lifecycle import Lifecycle
from etcd_cluster.components.members.member import MemberFiles
from etcd_cluster.remote.host import SshTarget


class Cluster(Component):
    """One `membership` for each member, and after all of them one `rollout`.

    Memberships need no order, because a join or leave that changes the cluster locks the stack. In a bootstrap there is
    no cluster to join, so no membership waits.
    """

    cluster_id: pulumi.Output[str]
    known_cluster: pulumi.Output[str]
    joining: pulumi.Output[list[str]]  # members that join in this run, or leave and join again
    waiting: pulumi.Output[list[str]]
    refused: pulumi.Output[
        list[str] | None
    ]  # clients of the former authority; None if this run did not look for them
    accepted: pulumi.Output[
        list[str] | None
    ]  # clients that connected without the former authority; None likewise
    applied: pulumi.Output[
        bool
    ]  # False if the rollout was left out of this run, for example by --target

    def __init__(
        self,
        name: str,
        cluster: dict[str, Any],
        hosts: Mapping[str, SshTarget],
        lifecycles: Mapping[str, Lifecycle],
        members: Mapping[str, MemberFiles],
        *,
        sentinel: pulumi.Resource,
        probe: bool,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:cluster:Cluster", name, opts)
        targets = [members[member].target for member in sorted(members)]
        self._look = ClusterCheck(cluster, targets, probe=probe)
        # CRITICAL: no identities of machines here. The next machine is created after the guard of this member, and this
        # guard waits until the member has joined. If the input had the identity of the next machine, the join would
        # wait for it: a deadlock.
        access = operation.targets(
            _without_renewal(cluster), [target | {"host_identity": ""} for target in targets]
        )
        self._recreated: set[str] = set()
        memberships = [
            self._membership(
                f"{name}-{member}",
                hosts[member],
                access,
                deleted_with=sentinel,
                depends_on=[lifecycles[member].shutdown, *members[member].resources],
            )
            for member in sorted(members)
        ]
        registered = pulumi.Output.all(*(membership.urn for membership in memberships))
        self.joining = registered.apply(lambda _: sorted(self._recreated))
        self._installing = registered.apply(
            lambda _: [one for one in members if members[one].installed.is_repeated]
        )
        self._rollout(name, cluster, targets, after=memberships)
        # Also known in a preview, unlike the output of the rollout. A Stash keeps its first value, so it is replaced if
        # `pulumi up` has accepted a restored cluster, which has another ID.
        unknown = ["input"] if pulumi.runtime.is_dry_run() else None
        kept = self.child(ignore_changes=unknown, replace_on_changes=["input"])
        self.known_cluster = pulumi.Stash(
            f"{name}-founded", input=self.cluster_id, opts=kept
        ).output
        self.register_outputs({"cluster_id": self.cluster_id, "waiting": self.waiting})

    def preview(self, name: pulumi.Output[str]) -> None:
        """In preview, prints the state and the plan, but only if the name of the cluster is right."""
        self._look.report(self.known_cluster, self.joining, self._installing, name)

    def _membership(
        self, name: str, host: SshTarget, access: pulumi.Output[str], **options: object
    ) -> command.local.Command:
        # The command line changes if the machine is replaced, even if `data_identity` does not show that its data are
        # gone.
        join: pulumi.Output[str] = pulumi.Output.from_input(host.identity).apply(
            lambda machine: operation.command_line(
                "join", host.name, "--machine", shlex.quote(machine)
            )
        )
        return operation.local_command(
            f"{name}-membership",
            stdin=access,
            create=join,
            update=join,
            delete=operation.command_line("leave", host.name),
            triggers=[host.data_identity],
            remembers=True,  # the machine that the member joined from
            opts=self.child(hooks=self._hooks(name, host.name), **options),
        )

    def _hooks(self, name: str, member: str) -> pulumi.ResourceHookBinding:
        """Notes that Pulumi creates or updates the membership. In a preview, commands have no output."""

        def updated(_: pulumi.ResourceHookArgs) -> None:
            self._look.changed = True

        def created(given: pulumi.ResourceHookArgs) -> None:
            self._recreated.add(member)
            updated(given)

        always = pulumi.ResourceHookOptions(on_dry_run=True)
        return pulumi.ResourceHookBinding(
            before_create=[pulumi.ResourceHook(f"{name}-entering", created, opts=always)],
            before_update=[pulumi.ResourceHook(f"{name}-changing", updated)],
        )

    def _rollout(
        self,
        name: str,
        cluster: dict[str, Any],
        targets: list[dict[str, Any]],
        *,
        after: list[command.local.Command],
    ) -> None:
        converge = operation.command_line("converge")
        # After an interrupted run, the state has the former input of the rollout, but the new input of the memberships.
        # If the former configuration is restored, the memberships change again, and with their output the input of the
        # rollout.
        stamps = pulumi.Output.all(*(membership.stdout for membership in after)).apply(" ".join)
        wanted = operation.targets(cluster | {"stamps": stamps}, targets)
        rollout = operation.local_command(
            f"{name}-rollout",
            stdin=wanted,
            create=converge,
            update=converge,
            remembers=True,  # the cluster that it bootstrapped: no other one is ever bootstrapped instead
            environment=mark(),
            opts=pulumi.ResourceOptions.merge(
                self.child(depends_on=after), self._look.options(name)
            ),
        )
        # A resource that is left out of a run has the inputs of an earlier run.
        self.applied = pulumi.Output.unsecret(
            pulumi.Output.all(rollout.stdin, wanted).apply(lambda both: both[0] == both[1])
        )
        rollout.stdout.apply(lambda _: self._look.warn_unless_rolled_out())
        output = rollout.stdout.apply(json.loads)
        self.cluster_id = output.apply(lambda known: str(known["cluster_id"]))
        self.waiting = output.apply(lambda known: _waiting(name, known.get("waiting", [])))
        self.refused = output.apply(lambda known: known.get("refused"))
        self.accepted = output.apply(lambda known: known.get("accepted"))


def _without_renewal(cluster: dict[str, Any]) -> dict[str, Any]:
    """The input of the memberships: another phase of the renewal is no reason to run them."""
    return {key: value for key, value in cluster.items() if key != "renewal"}


def _waiting(cluster: str, names: list[str]) -> list[str]:
    """The members that a paused change has not reached. Every run prints them."""
    if names:
        pulumi.log.warn(
            f"the change of {cluster} is paused: {', '.join(names)} wait. "
            "To continue, raise or remove pause_after and run 'pulumi up'"
        )
    return names
