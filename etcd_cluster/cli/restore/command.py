"""`restore`: replaces the data of a cluster with a snapshot."""

import asyncio
import sys
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.cli.restore.options import RestoreOptions
from etcd_cluster.cli.shared.consent import ask_for_consent
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Consent,
    Scope,
    StackOption,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.gate import Gate
from etcd_cluster.cli.shared.inputs import read_input
from etcd_cluster.common.command import Answer
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.lock import run_signature
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.client_hosts.hosts import all_logins
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.history import in_history, note_failure
from etcd_cluster.workflows.restore.finish import (
    PreparedRestore,
    begin_restore,
    refuse_other_participants,
)
from etcd_cluster.workflows.restore.lost_hosts import fence_lost_hosts
from etcd_cluster.workflows.restore.patroni import check_patroni
from etcd_cluster.workflows.restore.prepare import (
    abandon_restore,
)
from etcd_cluster.workflows.restore.result import RestoreOutcome
from etcd_cluster.workflows.restore.start import prepare_or_continue


def restore_under_lock(options: RestoreOptions, stdin: str) -> Answer:
    """Run the restore while holding the stack lock, including during the confirmation prompt."""
    options, recorded = read_input(options, stdin)
    restore = partial(restore_cluster, options, read_roster(recorded))
    return Gate(options).run(recorded, restore)


def restore_cluster(options: RestoreOptions, desired: Desired) -> Answer:
    """Prepare, confirm and run a restore, or finish or abort an interrupted one."""
    outcome = _restore(options, desired)
    code = OperationError.exit_code if outcome.has_failed else 0
    if options.json:
        return Answer.of_json(outcome.values, code)
    return Answer(wrap_text(outcome.text), code)


def _restore(options: RestoreOptions, desired: Desired) -> RestoreOutcome:
    print_progress(f"checking the hosts of {desired.cluster}")
    first_part = partial(_restore_until_question, options, desired)
    prepared = _run_connected(options, desired, first_part)
    if isinstance(prepared, RestoreOutcome):
        return prepared
    try:
        ask_for_consent(prepared.proposal.questions)
        # Patroni may have started while the question was open.
        clients = prepared.proposal.snapshot.clients
        check = partial(check_patroni, options, clients, prepared.observation, prepared.desired)
        _run_connected(options, prepared.desired, check)
    except OperationError:
        with suppress(RefusalError):  # another run has the hosts, and replaces these files
            _run_connected(options, prepared.desired, partial(abandon_restore, prepared.desired))
        raise
    return _run_connected(options, desired, partial(_check_and_begin, prepared, desired))


async def _check_and_begin(
    prepared: PreparedRestore, roster: Desired, hosts: Hosts
) -> RestoreOutcome:
    try:
        observation = await refuse_other_participants(prepared, roster, hosts)
    except RefusalError:
        await abandon_restore(prepared.desired, hosts)
        raise
    proposal = prepared.proposal
    await fence_lost_hosts(proposal.lost, proposal.snapshot.token, observation, roster, hosts)
    return await begin_restore(prepared, hosts)


def _run_connected[Result](
    options: RestoreOptions, desired: Desired, work: Callable[[Hosts], Awaitable[Result]]
) -> Result:
    """Run `work` on locked hosts, and disconnect, so that no host stays locked during a prompt."""

    async def connect_and_work() -> Result:
        signature = run_signature("restore", desired.stack)
        logins = all_logins(desired)
        async with Connections(logins, desired.limits, patience=0, run=signature) as hosts:
            await Gate(options).lock_hosts(desired, hosts)
            async with in_history(
                "restore --abort" if options.abort else "restore", desired, hosts
            ):
                result = await work(hosts)
                if isinstance(result, RestoreOutcome) and result.has_failed:
                    note_failure()
                return result

    return asyncio.run(connect_and_work())


async def _restore_until_question(
    options: RestoreOptions, desired: Desired, hosts: Hosts
) -> PreparedRestore | RestoreOutcome:
    """Prepare a restore and return it for confirmation. If no prompt is needed, run to the end."""
    await Gate(options).enter(desired, hosts)
    prepared = await prepare_or_continue(options, desired, hosts)
    if isinstance(prepared, RestoreOutcome):
        return prepared
    sys.stderr.write(wrap_text(f"{prepared.proposal}\n"))
    if options.yes:
        return await _check_and_begin(prepared, desired, hosts)
    return prepared


COMMAND = Subcommand(
    name="restore",
    group=CommandGroup.BACKUPS,
    summary=(
        "replace the data of the cluster with a backup or a snapshot; "
        "shows what will be lost, and asks first"
    ),
    example="--from latest --stack production",
    changes=Scope.CLUSTER,
    allowed_during=Unfinished.RESTORE | Unfinished.ADOPTION | Unfinished.DESTROY,
    consent=Consent.QUESTION,
    options=RestoreOptions,
    action=restore_under_lock,
    stack_option=StackOption(is_required=True),
    detaches=True,
)
