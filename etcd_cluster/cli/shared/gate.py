"""The gate that commands pass before they change a cluster, as their declarations require.

It takes the locks, refuses during unfinished work, and checks that the user has agreed. Whether a
step is safe is still the planner's decision, which previews need too.
"""

import asyncio
from collections.abc import Callable

from etcd_cluster.advice.actions import DESTROY, UP, Again, OnHost, RemoveMembers
from etcd_cluster.advice.errors import RefusalError, ScriptError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.cli.shared.catalog import load_command
from etcd_cluster.cli.shared.consent import is_unattended, no_terminal_refusal
from etcd_cluster.cli.shared.declaration import Consent, MemberOptions, Scope, Unfinished
from etcd_cluster.cli.shared.inputs import print_place
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.observe.cluster import observe
from etcd_cluster.plan.adoption.unfinished import (
    adopted_members,
    adoption_refusal,
    is_partly_adopted,
)
from etcd_cluster.plan.members.stop import SMALL_CLUSTER
from etcd_cluster.plan.preview.summary import health_summary
from etcd_cluster.plan.questions import voting_entries, with_only
from etcd_cluster.plan.restore.unfinished import begun_restore, refuse_during_restore
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack import export
from etcd_cluster.stack.lock import change_under_lock, lock_name
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.destroy import destroy_refusal
from etcd_cluster.state.member_list import listed_entry
from etcd_cluster.state.observed import Observation


class Gate:
    """The locks and checks of one command. Call `run`, and within it `enter` before the work."""

    def __init__(self, options: CommandOptions) -> None:
        self._options = options
        self._command = load_command(options.command)
        self._is_typed = bool(options.stack)
        self._member = options.member if isinstance(options, MemberOptions) else ""

    def run(self, desired: Desired, work: Callable[[], Answer]) -> Answer:
        """Call `work`, with the stack's lock if the command needs it."""
        # Pulumi uninstalls from all hosts at once, and each of them may take long to answer.
        if self._options.dry_run or self._command.changes not in {Scope.CLUSTER, Scope.SERVICE}:
            return work()
        print_place(self._options, desired)
        seconds = self.seconds_to_wait(desired)
        return change_under_lock(lock_name(desired), self._command.name, seconds, work)

    def seconds_to_wait(self, desired: Desired) -> float:
        """Return how many seconds to wait for a lock that another run holds."""
        if self._is_typed:  # after that run, the desired state that was read may be outdated
            return 0
        # As long as a member may take to join, which is the longest change.
        return desired.limits.step + desired.limits.bootstrap

    async def enter(self, desired: Desired, hosts: Hosts, *, is_vm_deleted: bool = False) -> None:
        """Lock the hosts, and raise RefusalError if the command must not run now.

        `is_vm_deleted` means that the machine of the command's member no longer exists.
        """
        command = self._command
        if not (command.changes_cluster or command.is_destroy_step):
            return
        self._refuse_during_destroy(desired)
        if command.is_destroy_step and not command.changes_cluster and current_run().is_destroy:
            from etcd_cluster.workflows.destroy import checks as destroy_checks  # noqa: PLC0415  slow to import

            await destroy_checks.check_stack(desired)
        checked = desired
        if self._member and not self._is_typed:
            # Pulumi runs the commands of one member while the machines of others may not exist.
            checked = with_only(desired, () if is_vm_deleted else [self._member])
        await self.lock_hosts(desired if command.changes is Scope.CLUSTER else checked, hosts)
        observation = await observe(checked, hosts)
        if error := await self._refusal(observation, desired):
            if not self._member:
                error.state = f"{desired.cluster}: {health_summary(observation, desired)}"
            raise error

    async def lock_hosts(self, desired: Desired, hosts: Hosts) -> None:
        """Lock the members' reachable hosts, if the command changes the cluster."""
        if self._options.dry_run or not self._command.changes_cluster:
            return
        try:
            await hosts.lock(desired.names)
        except ScriptError:
            # A broken host must not block a destroy. The uninstall reports what stays on it.
            if not self._command.is_destroy_step:
                raise

    def _refuse_during_destroy(self, desired: Desired) -> None:
        stage = desired.last_run.destroy if desired.last_run else ""
        if stage and Unfinished.DESTROY not in self._command.allowed_during:
            raise destroy_refusal(desired.cluster, stage)

    async def _refusal(self, observation: Observation, desired: Desired) -> RefusalError | None:
        allowed = self._command.allowed_during
        restoring = refuse_during_restore(observation, desired)
        if restoring and Unfinished.RESTORE not in allowed:
            return restoring.error()
        if Unfinished.ADOPTION not in allowed and await self._is_adopting(observation, desired):
            return adoption_refusal(observation, desired).error()
        return self._refuse_without_consent(observation, desired)

    async def _is_adopting(self, observation: Observation, desired: Desired) -> bool:
        is_partial = is_partly_adopted(observation, desired)
        # A member that is removed during its takeover is given up after the others were adopted.
        is_step_of_member = self._member and current_run().subcommand == "up"
        if is_partial and not is_step_of_member:
            return True
        is_destroying = self._command.is_destroy_step and adopted_members(observation, desired)
        if not (is_partial or is_destroying):
            return False
        # Before a rollout has finished, there is no final backup, and `vacate` sees only one host.
        return not await asyncio.to_thread(export.read_cluster_id, desired)

    def _refuse_without_consent(
        self, observation: Observation, desired: Desired
    ) -> RefusalError | None:
        if self._options.has_consent:
            return None
        match self._command.consent:
            # The user has already agreed to a restore that is unfinished.
            case Consent.QUESTION if not begun_restore(observation) and is_unattended():
                return no_terminal_refusal()
            case Consent.IF_QUORUM_IS_LOST if len(desired.members) <= SMALL_CLUSTER:
                return RefusalError(
                    f"{desired.cluster} has fewer than three members, "
                    "so it has no quorum while a member restarts",
                    fix_option(Again(add=("--yes",)), when="you accept this"),
                )
            case Consent.FROM_PULUMI if self._is_typed and self._command.changes is Scope.SERVICE:
                return _refuse_typed_stop(self._member, observation, desired)
            case Consent.FROM_PULUMI if self._is_typed:
                return _refuse_typed_uninstall(self._member, observation, desired)
        return None


def _refuse_typed_stop(
    name: str, observation: Observation, desired: Desired
) -> RefusalError | None:
    """Return a refusal if the member is one of at most two voters.

    Pulumi may stop such a member, because it starts it again.
    """
    entry = listed_entry(observation, desired, name)
    voters = voting_entries(observation.member_list)
    if entry not in voters or len(voters) > SMALL_CLUSTER:
        return None
    stop = OnHost(members=(name,), command="systemctl stop etcd")
    return RefusalError(
        f"{desired.cluster} has fewer than three voting members, so it needs {name} for quorum.",
        fix_option(stop, when="you accept the outage"),
    )


def _refuse_typed_uninstall(
    name: str, observation: Observation, desired: Desired
) -> RefusalError | None:
    """Return a refusal unless a quorum confirms that the member has left the cluster."""
    is_restoring = begun_restore(observation) is not None
    if observation.has_quorum and not (is_restoring or listed_entry(observation, desired, name)):
        return None
    reason = "is still a member" if observation.has_quorum else "may be needed to regain quorum"
    return RefusalError(
        f"etcd is uninstalled only from a host that {desired.cluster} no longer uses, "
        f"and {name} {reason}.",
        fix_option(RemoveMembers(members=(name,)), UP, when="you want to remove this member"),
        fix_option(
            DESTROY,
            when="you want to remove the whole cluster",
            loses_data=True,
        ),
    )
