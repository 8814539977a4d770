"""The action of the commands that act on a single member and its machine."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import MemberOptions
from etcd_cluster.cli.shared.on_hosts import HostsAction
from etcd_cluster.common.command import Answer
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.roster import read_member_roster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_notes import MemberNotes


@dataclass(frozen=True)
class OnMachine(HostsAction[MemberOptions]):
    """Calls `work` with all members in the stack's state, and notes about the named member."""

    work: Callable[[MemberOptions, Desired, Hosts, MemberNotes], Awaitable[Answer]]
    read: Callable[[Desired, str], tuple[Desired, MemberNotes]] = read_member_roster

    async def _refresh_and_run(self, options: MemberOptions, desired: Desired) -> Answer:
        roster, notes = await asyncio.to_thread(self.read, desired, options.member)
        connection = self._connect(options, roster, is_vm_deleted=notes.vm_deleted)
        async with connection as (connected, hosts):
            return await self.work(options, connected, hosts, notes)
