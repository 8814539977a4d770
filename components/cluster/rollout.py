"""Creates the commands that bootstrap and change the cluster. The planner makes all decisions.

On existing hosts, the rollout adds, removes and rebuilds members, in one sequence with all repairs.
`leave` acts only if Pulumi is about to uninstall or delete a machine that may still run the member.
`join` acts only if another resource may be waiting for it.
"""

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial

import pulumi
import pulumi_command as command

from etcd_cluster.advice.fixes import CONTINUE_AFTER_PAUSE
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.bridge.local_commands import (
    local_command,
    required_stdout,
    subcommand_line,
)
from etcd_cluster.components.bridge.operation_input import (
    ClientHostsInput,
    DesiredInput,
)
from etcd_cluster.components.cluster.bootstrap import create_bootstrap, needs_bootstrap_resource
from etcd_cluster.components.cluster.desired import ResourceValues, desired_input
from etcd_cluster.components.cluster.preview import ClusterCheck
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.stack_state import own_name
from etcd_cluster.components.hosts.guards import urgent_vms
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.hosts.replacements import recorded_hosts
from etcd_cluster.components.members.member import MemberFiles
from etcd_cluster.components.pki.pki import Pki
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.stack.applied import known_changes
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.environments.edits import outer_edits
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.run_notes import note_edits
from etcd_cluster.state.destroy import destroy_stage
from etcd_cluster.state.recorded import MEMBERSHIP, ROLLOUT, STASH, RolloutOutput


class BootstrapAndRollout(Component):
    """One `membership` command per member, followed by the bootstrap and the `rollout` command.

    Memberships need no order, because a join or leave that changes the cluster locks the stack.
    During a bootstrap there is no cluster to join, so no membership waits.
    """

    cluster_id: pulumi.Output[str]
    known_cluster: pulumi.Output[str]  # the cluster ID, also known in previews
    waiting: pulumi.Output[list[str]]  # members that wait for `pause_after`
    left_out: pulumi.Output[list[str]]  # members whose hosts were unreachable
    # Clients that still need the previous CA, and clients that do not. Both are None if
    # this run did not look for them.
    refused: pulumi.Output[Sequence[str] | None]
    accepted: pulumi.Output[Sequence[str] | None]
    applied: pulumi.Output[bool]  # False if the rollout was skipped, for example by --target
    output: pulumi.Output[RolloutOutput]  # everything that the rollout has reported

    def __init__(
        self,
        late: LateSpec,
        hosts: ClusterHosts,
        members: Mapping[str, MemberFiles],
        pki: Pki,
        state: RecordedState,
        *,
        client_hosts: ClientHostsInput | None,
        sentinel: pulumi.Resource,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        spec = late.spec
        super().__init__("etcd:cluster:Cluster", spec.name, opts)
        self._cluster_name = spec.name
        self._changes = known_changes(late, state)
        if edits := outer_edits(self._changes.edits):
            note_edits(own_name(), spec.name, [edit.key for edit in edits])
        self._state = state
        self.recorded_id = state.recorded(STASH, "-founded").stashed
        self._departures = hosts.departures
        self.joining: set[str] = set()  # members that join in this run, or leave and join again
        values = ResourceValues(
            common=hosts.common_input,
            members={name: files.desired for name, files in members.items()},
            passwords=pki.passwords,
            client_ca_key=pki.issuers.client.signs.key,
            client_hosts=client_hosts,
        )
        desired = desired_input(spec, state, pki.rotation, values)
        recorded = recorded_hosts(late, state)
        self.check = ClusterCheck(
            desired,
            recorded,
            state,
            probe=spec.configuration.probe,
            urgent_vms=urgent_vms(spec, state),
        )

        stdin = _membership_input(desired).as_stdin()
        self.memberships = []
        for member in sorted(members):
            after = [hosts.lifecycles[member].shutdown, *members[member].resources]
            membership = self._create_membership(hosts.hosts[member], stdin, after, sentinel)
            self.memberships.append(membership)
        if needs_bootstrap_resource(spec, state):
            cluster_id = create_bootstrap(desired, self, after=self.memberships)
            desired = replace(desired, known_cluster=cluster_id)
        elif known := _cluster_after_destroy(state):
            desired = replace(desired, known_cluster=known)
        self._create_rollout(desired)
        self.known_cluster = self._record_cluster_id()
        self.record({"cluster_id": self.cluster_id, "waiting": self.waiting})

    def _create_membership(
        self,
        host: SshTarget,
        stdin: pulumi.Output[str],
        after: list[pulumi.Input[pulumi.Resource]],
        sentinel: pulumi.Resource,
    ) -> command.local.Command:
        # The command line changes if the machine is replaced, even if `data_identity` does not show
        # that its data is gone.
        join: pulumi.Output[str] = pulumi.Output.from_input(host.identity).apply(
            lambda machine: subcommand_line("join", host.name, "--machine", shlex.quote(machine))
        )
        create = join.apply(partial(self._first_join, host.name))
        hooks = self._membership_hooks(host.name)
        return local_command(
            f"{self._cluster_name}-{host.name}-membership",
            stdin=stdin,
            create=create,
            update=join,
            delete=subcommand_line("leave", host.name),
            triggers=[host.data_identity],
            remembers=True,  # the machine that the member joined from
            opts=self.child(hooks=hooks, deleted_with=sentinel, depends_on=after),
        )

    def _first_join(self, member: str, join: str) -> str:
        """Return the command line `join`, with `--now` if the member must join before the rollout.

        Members on existing hosts normally join during the rollout. They join at once if this run
        removes a member before the rollout, because that removal may have to wait for the join. A
        command line that the state already records is returned unchanged.
        """
        at_once = f"{join} --now"
        recorded = self._state.command(f"-{member}{MEMBERSHIP}").outputs
        if recorded.get("create") in {join, at_once}:
            return str(recorded["create"])
        return at_once if self._departures.leaving else join

    def _membership_hooks(self, member: str) -> pulumi.ResourceHookBinding:
        """Return hooks that note whether Pulumi creates or updates the member's join command.

        A preview has no command output from which to learn this.
        """

        def note_update(_: pulumi.ResourceHookArgs) -> None:
            self.check.has_changed_membership = True

        def note_creation(arguments: pulumi.ResourceHookArgs) -> None:
            self.joining.add(member)
            note_update(arguments)

        name = f"{self._cluster_name}-{member}"
        always = pulumi.ResourceHookOptions(on_dry_run=True)
        return pulumi.ResourceHookBinding(
            before_create=[pulumi.ResourceHook(f"{name}-entering", note_creation, opts=always)],
            before_update=[pulumi.ResourceHook(f"{name}-changing", note_update)],
        )

    def _create_rollout(self, desired: DesiredInput) -> None:
        name = self._cluster_name
        # After an interrupted run, the state has the previous input of the rollout, but the new
        # input of the memberships. If the previous configuration is restored, the memberships
        # change again, and their new output runs the rollout.
        outputs = [required_stdout(membership, "a membership") for membership in self.memberships]
        stamps = pulumi.Output.all(*outputs).apply(" ".join)
        # Later stamps go into the environment, so that a preview knows the secret input. A saved
        # plan requires that.
        first_stamps = self.check.first_stamps
        stdin = replace(desired, stamps=stamps if first_stamps is None else first_stamps).as_stdin()
        tries_clients = bool(desired.declared) and self._changes.reach_hosts
        after_memberships = self.child(depends_on=self.memberships)
        self.resource = rollout = local_command(
            f"{name}-rollout",
            stdin=stdin,
            create=subcommand_line("converge"),
            update=subcommand_line("converge"),
            remembers=True,  # the cluster that it bootstrapped: it never bootstraps another one
            environment=self.check.rollout_environment(stdin, stamps, tries_clients=tries_clients),
            opts=pulumi.ResourceOptions.merge(after_memberships, self.check.rollout_options(name)),
        )
        # A resource that this run skips keeps the inputs of an earlier run.
        has_input = pulumi.Output.all(rollout.stdin, stdin).apply(lambda both: both[0] == both[1])
        self.applied = pulumi.Output.unsecret(has_input.apply(partial(_check_applied, name)))
        self.output = output = required_stdout(rollout, "the rollout").apply(RolloutOutput.parse)
        self.cluster_id = output.apply(lambda result: result.cluster_id)
        self.waiting = output.apply(lambda result: _warn_of_pause(name, list(result.waiting or ())))
        self.left_out = output.apply(lambda result: list(result.left_out))
        self.refused = output.apply(lambda result: result.refused)
        self.accepted = output.apply(lambda result: result.accepted)

    def _record_cluster_id(self) -> pulumi.Output[str]:
        """Store the cluster ID in a Stash and return it, so that previews know it too.

        A Stash keeps its first value, so it is replaced when `pulumi up` accepts a restored
        cluster, which has a new ID.
        """

        async def known_or_expected(cluster_id: str) -> str:
            if not pulumi.contains_unknowns(cluster_id):
                return cluster_id
            return await self.check.expected_cluster(self.recorded_id)

        cluster_id = self.cluster_id
        if self.recorded_id:
            cluster_id = cluster_id.apply(known_or_expected, run_with_unknowns=True)
        options = self.child(replace_on_changes=["input"])
        stash = pulumi.Stash(f"{self._cluster_name}-founded", input=cluster_id, opts=options)
        return stash.output


def _cluster_after_destroy(state: RecordedState) -> str:
    """Return the cluster's ID if a destroy was ever interrupted, or else "".

    The rollout knows its cluster from its previous output, which that destroy may have deleted.
    """
    is_unfinished = destroy_stage(state.resources, state.cluster, state.last)
    return state.recorded_input(ROLLOUT).known_cluster or (is_unfinished and state.cluster_id)


def _membership_input(desired: DesiredInput) -> DesiredInput:
    """Return `desired` without the CA rotation phase and machine IDs, for `join` and `leave`.

    The phase is omitted so that a new phase does not make Pulumi rerun these commands.

    CRITICAL: do not include machine identities. Machines are replaced one at a time: the next one
    is created only after this member has joined. If the input contained the next machine's
    identity, the join would wait for that machine and deadlock.
    """
    members = [member.without_identity() for member in desired.members]
    return replace(desired, members=members, renewal=None)


def _check_applied(cluster: str, has_input: bool) -> bool:
    """Return whether this run has applied the configuration. Warn if it has skipped the rollout."""
    if not current_run().applies_configuration:
        return False
    if not has_input and not pulumi.runtime.is_dry_run():
        messages.warn(
            f"the members of {cluster} do not have the configuration yet, because this run "
            f"skipped the rollout. Run {quoted_pulumi('up')} without --target and --exclude"
        )
    return has_input


def _warn_of_pause(cluster: str, waiting: list[str]) -> list[str]:
    """Warn about the members that `pause_after` has kept from being updated, and return them."""
    if waiting:
        problem = f"the change of {cluster} is paused: {', '.join(waiting)} wait"
        messages.warn(problem_with_fix(problem, [CONTINUE_AFTER_PAUSE]))
    return waiting
