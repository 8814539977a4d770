"""`restore`: replaces the data of a cluster with a snapshot.

Everything that can fail is tried first, while the members keep running (prepare.py). Then the user
must confirm, and only then does the restore start (finish.py). From that point on, running the
command again finishes the restore, or aborts it with --abort.
"""

import asyncio
import sys
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import TypeVar

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.advice.fixes import AGAIN, ByHand, fix_option
from etcd_cluster.cli.restore.abort import abort_restore
from etcd_cluster.cli.restore.finish import PreparedRestore, begin_restore, finish_restore
from etcd_cluster.cli.restore.options import RestoreOptions
from etcd_cluster.cli.restore.patroni import check_patroni
from etcd_cluster.cli.restore.prepare import abandon_restore, choose_file_sets, prepare_restore
from etcd_cluster.cli.restore.unfinished import refuse_other_request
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
from etcd_cluster.common.names import known_spelling
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.roster import observe_roster
from etcd_cluster.plan.members.departures import refuse_departed, with_departed_hosts
from etcd_cluster.plan.restore.participants import participants, reinstalled_members
from etcd_cluster.plan.restore.snapshot import refuse_unreadable_rest
from etcd_cluster.plan.restore.unfinished import begun_restore, members_still_restoring
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.lock import run_signature
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.client_hosts.hosts import all_logins
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

Result = TypeVar("Result")


def restore_under_lock(options: RestoreOptions, stdin: str) -> Answer:
    """Run the restore while holding the stack lock, including during the confirmation prompt."""
    options, recorded = read_input(options, stdin)
    restore = partial(restore_cluster, options, read_roster(recorded))
    return Gate(options).run(recorded, restore)


def restore_cluster(options: RestoreOptions, desired: Desired) -> Answer:
    """Prepare, confirm and run a restore, or finish or abort an interrupted one."""
    print_progress(f"checking the hosts of {desired.cluster}")
    first_part = partial(_restore_until_question, options, desired)
    prepared = _run_connected(options, desired, first_part)
    if isinstance(prepared, Answer):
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
    return _run_connected(options, prepared.desired, partial(begin_restore, options, prepared))


def _run_connected(
    options: RestoreOptions, desired: Desired, work: Callable[[Hosts], Awaitable[Result]]
) -> Result:
    """Run `work` on locked hosts, and disconnect, so that no host stays locked during a prompt."""

    async def connect_and_work() -> Result:
        signature = run_signature("restore", desired.stack)
        logins = all_logins(desired)
        async with Connections(logins, desired.limits, patience=0, run=signature) as hosts:
            await Gate(options).lock_hosts(desired, hosts)
            return await work(hosts)

    return asyncio.run(connect_and_work())


async def _restore_until_question(
    options: RestoreOptions, desired: Desired, hosts: Hosts
) -> PreparedRestore | Answer:
    """Prepare a restore and return it for confirmation. If no prompt is needed, run to the end."""
    await Gate(options).enter(desired, hosts)
    if desired.departed:
        observation = await observe_roster(desired, hosts)
        everyone = with_departed_hosts(observation)
        is_new = not options.abort and not begun_restore(everyone)
        if is_new and (left_out := refuse_departed(observation, desired, then=AGAIN)):
            raise left_out.error()
        desired = desired.with_members(members_still_restoring(everyone, desired.departed))
    observation = await with_client_hosts(await observe(desired, hosts), desired, hosts)
    options = replace(options, lost=_lost_members(options.lost, observation, desired))
    if options.abort:
        return await abort_restore(options, desired, observation, hosts)
    taking_part = participants(observation, desired, options.lost)
    if isinstance(taking_part, Refusal):
        raise taking_part.error()
    reinstalled = reinstalled_members(observation)
    if begun := begun_restore(observation):
        await refuse_other_request(options, begun, taking_part, observation, hosts)
        print_progress(
            f"a restore of {desired.cluster} from {begun.source} is not finished. Continuing it"
        )
        restored = await choose_file_sets(options, taking_part, observation, begun.minor, hosts)
        if too_old := refuse_unreadable_rest(observation, restored, begun.minor):
            raise too_old.error()
        await check_patroni(options, begun.clients, observation, taking_part, hosts)
        return await finish_restore(
            options,
            taking_part,
            restored,
            reinstalled,
            hosts,
            snapshot=begun.clients,
            source=begun.source,
        )
    still_lost = tuple(name for name in options.lost if name not in reinstalled)
    prepared = await prepare_restore(
        replace(options, lost=still_lost), taking_part, observation, hosts
    )
    if isinstance(prepared, Answer):
        return prepared
    sys.stderr.write(wrap_text(f"{prepared.proposal}\n"))
    if options.yes:
        return await begin_restore(options, prepared, hosts)
    return prepared


def _lost_members(
    typed: tuple[str, ...], observation: Observation, desired: Desired
) -> tuple[str, ...]:
    """Return the names given to --lost, spelled as in the cluster, or raise InvalidInputError."""
    names = set(desired.names)
    for host in observation.hosts:
        names.update(host.peers)
    lost = tuple(known_spelling(name, names) for name in typed)
    if unknown := set(lost) - names:
        raise InvalidInputError(
            f"--lost: {desired.cluster} has no member {', '.join(sorted(unknown))}. "
            f"Its members are {', '.join(sorted(names))}",
            fix_option(ByHand(task="correct_option", words="correct --lost"), AGAIN),
        )
    return lost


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
