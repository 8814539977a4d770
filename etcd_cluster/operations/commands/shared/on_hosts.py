"""Takes the locks that a command needs, and runs the command."""

import asyncio

from etcd_cluster.operations.apply.reconcile import converge
from etcd_cluster.operations.commands.converge.former_clients import with_former_clients
from etcd_cluster.operations.commands.members.guard import stop_member, wait_for_member
from etcd_cluster.operations.commands.members.leave import join_cluster, leave_cluster
from etcd_cluster.operations.commands.members.vacate import uninstall_etcd
from etcd_cluster.operations.commands.shared.arguments import (
    BACKUPS,
    CHANGES,
    LAST,
    MAINTENANCE,
    RESTORE,
    SECOND_STACK,
    Answer,
    Arguments,
)
from etcd_cluster.operations.commands.shared.diagnostics import warn
from etcd_cluster.operations.commands.shared.inputs import read_input
from etcd_cluster.operations.commands.shared.rejections import warn_of_rejections
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.former_hosts import former_members
from etcd_cluster.operations.stack.lock import change_under_lock, run_signature
from etcd_cluster.operations.stack.no_cluster import forget_no_cluster
from etcd_cluster.operations.stack.refresh import refresh_desired, refresh_for_restore
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, Command, way

VERBS = {
    "join": join_cluster,
    "leave": leave_cluster,
    "shutdown": stop_member,
    "vacate": uninstall_etcd,
}
ONE_LOOK = {
    "join",
    "leave",
    "observe",
    "plan",
    "status",
    "logs",
    "report",
    *BACKUPS,
    *MAINTENANCE,
}  # commands that do not wait for a host to boot


async def _run(asked: Arguments, desired: Desired) -> Answer:
    desired = await asyncio.to_thread(refresh_desired, asked.command, desired, asked.member or "")
    patience = 0 if asked.command in ONE_LOOK else None
    run, turn = run_signature(asked.command, desired.stack), _turn(asked, desired)
    former = await asyncio.to_thread(former_members, desired) if asked.command == "converge" else ()
    members = (*desired.members, *former)
    async with Connections(members, desired.limits, patience=patience, run=run, turn=turn) as hosts:
        match asked.command:
            case "converge":
                forget_no_cluster(desired.stack)
                if asked.stack:
                    await _check_unchanged(asked.stack, desired, hosts)
                await warn_of_rejections(desired, hosts)
                result = await converge(desired, hosts, warn)
                return Answer(
                    result if asked.stack else await with_former_clients(result, desired, hosts)
                )
            case "guard":
                return Answer(await wait_for_member(asked.member or "", desired, hosts))
            case verb if verb in VERBS:
                await VERBS[verb](asked.member or "", desired, hosts)
                return Answer("{}")
            case verb if verb == LAST:
                from etcd_cluster.operations.commands.backups.last_backup import save_last_backup  # noqa: PLC0415  slow to import

                await save_last_backup(desired, hosts, required=asked.required)
                return Answer("{}")
            case _:
                return await _for_people(asked, desired, hosts)


async def _for_people(asked: Arguments, desired: Desired, hosts: Connections) -> Answer:
    from etcd_cluster.operations.commands import maintenance, show  # noqa: PLC0415  slow to import
    from etcd_cluster.operations.commands.backups import store  # noqa: PLC0415  slow to import

    if asked.command in BACKUPS:
        return await store.answer(asked, desired, hosts)
    if asked.command in MAINTENANCE:
        return await maintenance.answer(asked, desired, hosts)
    return await show.answer(asked, desired, hosts)


def _turn(asked: Arguments, desired: Desired) -> float:
    """Seconds to wait for another run: as long as a member may take to join, which is the longest change.

    With --stack, 0: after another run the desired state that was read from the stack may be outdated.
    """
    return 0 if asked.stack else desired.limits.step + desired.limits.bootstrap


async def _check_unchanged(stack: str, desired: Desired, hosts: Connections) -> None:
    await hosts.lock(target.name for target in desired.members)
    if await asyncio.to_thread(export.read_desired, stack) != desired:
        raise RefusalError(
            f"another run changed the desired state of {stack} after this command had read it.",
            way(Command(arguments=("status",), stack=stack), AGAIN),
        )


def run(asked: Arguments, wanted: str) -> Answer:
    """The output and exit code of the command; OperationError if it fails."""
    if asked.command in SECOND_STACK:
        from etcd_cluster.operations.commands import compare, promote  # noqa: PLC0415  slow to import

        return {"compare": compare.answer, "promote": promote.answer}[asked.command](asked)
    asked, desired = read_input(asked, wanted)
    if asked.command == "preflight":
        from etcd_cluster.operations.commands import preflight  # noqa: PLC0415  slow to import

        return preflight.answer(asked, desired)
    if asked.command == RESTORE:
        from etcd_cluster.operations.commands.restore import command  # noqa: PLC0415  slow to import

        known, former = refresh_for_restore(desired)
        return change_under_lock(
            desired.stack, asked.command, 0, lambda: command.answer(asked, known, former)
        )
    if asked.command in CHANGES and not asked.dry_run:
        return change_under_lock(
            desired.stack,
            asked.command,
            _turn(asked, desired),
            lambda: asyncio.run(_run(asked, desired)),
        )
    return asyncio.run(_run(asked, desired))
