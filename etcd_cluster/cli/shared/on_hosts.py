"""The action of most commands: read the desired state, pass the gate, connect, and do the work."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import NO_RESULT, MemberOptions
from etcd_cluster.cli.shared.gate import Gate
from etcd_cluster.cli.shared.inputs import read_input
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import SUBJECT
from etcd_cluster.local.progress import STEP_DISPLAYS, print_progress
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.diagnostics import show_step
from etcd_cluster.stack.lock import run_signature
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.renamed import with_current_stack
from etcd_cluster.stack.silent_hosts import seconds_of_silence
from etcd_cluster.state.client_hosts.hosts import all_logins, without_client_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.history import in_history, note_failure

type Work[Options] = Callable[[Options, Desired, Hosts], Awaitable[Answer]]


@dataclass(frozen=True, kw_only=True)
class HostsAction[Options: CommandOptions](ABC):
    """An action that reads the desired state, passes the gate, and connects to the hosts."""

    waits_for_boot: bool = False  # otherwise a host that does not answer at once is unreachable
    with_clients: bool = False  # also connect to the hosts of clients
    # Pulumi runs it to delete a resource, so the stack name in its input may be outdated.
    runs_on_delete: bool = False

    def __call__(self, options: Options, stdin: str) -> Answer:
        """Read the desired state, lock the stack if required, and run the command on the hosts."""
        if current_run().shows_table:
            STEP_DISPLAYS.add(show_step)
        options, desired = read_input(options, stdin)
        if self.runs_on_delete and not options.stack:
            desired = with_current_stack(desired)
            SUBJECT.set(SUBJECT.get()._replace(stack=desired.stack))

        def run() -> Answer:
            return asyncio.run(self._refresh_and_run(options, desired))

        return Gate(options).run(desired, run)

    @abstractmethod
    async def _refresh_and_run(self, options: Options, desired: Desired) -> Answer: ...

    @asynccontextmanager
    async def _connect(
        self, options: Options, desired: Desired, *, is_vm_deleted: bool = False
    ) -> AsyncIterator[tuple[Desired, Hosts]]:
        """Yield `desired`, with client hosts only if the command needs them, and connections.

        Raise RefusalError if the command does not pass the gate.
        """
        gate = Gate(options)
        if not self.with_clients:
            desired = without_client_hosts(desired)
        connections = Connections(
            all_logins(desired),
            desired.limits,
            patience=None if self.waits_for_boot else 0,
            run=run_signature(options.command, desired.stack),
            turn=gate.seconds_to_wait(desired),
        )
        if self.runs_on_delete and isinstance(options, MemberOptions):
            _count_silence(options.member, desired, connections)
        async with connections as hosts, in_history(options.command, desired, hosts):
            await gate.enter(desired, hosts, is_vm_deleted=is_vm_deleted)
            yield desired, hosts


@dataclass(frozen=True)
class OnHosts[Options: CommandOptions](HostsAction[Options]):
    """An action that calls `work` with the desired state and connections to the hosts."""

    work: Work[Options]
    # Updates a desired state that Pulumi recorded long ago.
    refresh: Callable[[Options, Desired], Desired] | None = None

    async def _refresh_and_run(self, options: Options, desired: Desired) -> Answer:
        if self.refresh:
            desired = await asyncio.to_thread(self.refresh, options, desired)
        async with self._connect(options, desired) as (connected, hosts):
            answer = await self.work(options, connected, hosts)
            if answer.code:
                note_failure()
            return answer


async def pass_gate(options: CommandOptions, desired: Desired) -> None:
    """Raise RefusalError if the gate stops a command that has no work of its own on the hosts."""
    async with Connections(desired.members, desired.limits, patience=0) as hosts:
        await Gate(options).enter(desired, hosts)


def _count_silence(name: str, desired: Desired, connections: Connections) -> None:
    """Shorten the SSH timeout for this member's host if it did not respond to an earlier command.

    Call this only for the member that the command acts on. The other members may have new machines
    by now, so they need the full timeout.
    """
    if seconds := seconds_of_silence(desired, name):
        print_progress(f"{name}: trying the host again, which did not answer {seconds:.0f} s ago")
        connections.count_silence(name, seconds)


def for_member(
    change: Callable[[str, Desired, Hosts], Awaitable[None]],
) -> Work[MemberOptions]:
    """Wrap `change` as a command function that passes it the member named on the command line."""

    async def work(options: MemberOptions, desired: Desired, hosts: Hosts) -> Answer:
        await change(options.member, desired, hosts)
        return NO_RESULT

    return work
