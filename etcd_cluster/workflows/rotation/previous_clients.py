"""Finds clients that still need the previous CA, before all members stop trusting it.

Each member in turn runs without that CA for a while (a trial). Its journal shows the clients that
it rejects, and its connections show those that it accepts. The planner then sees that the member's
file set is not the desired one, and restores it. So if a run is killed, the next one repairs this.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import suppress
from dataclasses import replace

from etcd_cluster.advice.errors import OperationError, ScriptError, UnreachableError
from etcd_cluster.apply.interrupt import Interrupts
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.apply.step import apply_step
from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress, shown_step
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.observe.clients import LASTING_SECONDS, lasting_clients, read_connections
from etcd_cluster.observe.links import with_links
from etcd_cluster.observe.rejections import read_rejections
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.adoption.phases import adoption_verdict
from etcd_cluster.plan.client_hosts.order import hosts_without_files
from etcd_cluster.plan.links import refuse_interruption
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.rollout.rollout import new_leader
from etcd_cluster.plan.rotation.check import (
    RefusedClient,
    Trial,
    accepted_clients,
    failure_text,
    needs_trial,
    obstacles,
    postponed_text,
    refused_clients,
    success_text,
)
from etcd_cluster.plan.steps import MoveLeader
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.stack.diagnostics import inform, warn
from etcd_cluster.state.client_hosts.hosts import client_targets
from etcd_cluster.state.desired import Desired, FileSet
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.recorded import RolloutOutput
from etcd_cluster.state.rejections import Rejection, client_name, parse_rejections
from etcd_cluster.workflows.rotation.rejections import clients_folder

WHOLE_JOURNAL = Script("rejected", {"WHOLE": "yes"})
# All in seconds. A client whose only endpoint is the tested member has an outage while refused, so
# MORE and CHAIN are short. A gRPC client waits up to 144 s before it reconnects.
FURTHER = 150.0  # the maximum wait for each member after the first
MORE = 5.0  # the wait for additional refused clients after the first one
CHAIN = 30.0  # the wait for a client that rejected the member to present its own certificate
JOURNAL = 10.0  # the wait for the test rejection to appear in the journal
EVERY = 60.0  # between two progress lines


async def with_previous_clients(
    result: RolloutOutput, desired: Desired, hosts: Hosts
) -> RolloutOutput:
    """Test which clients work without the previous CA, and return `result` with the outcome.

    The test restarts members. It runs only in the `check` phase of a CA rotation, after a complete
    rollout. Otherwise, `result` is returned unchanged.
    """
    rotation = desired.renewal
    if rotation is None or rotation.phase != "check" or result.waiting or result.left_out:
        return result
    observation = await observe_with_clients(desired, hosts)
    if waiting := hosts_without_files(observation, desired):
        warn(postponed_text(desired.cluster, map(str, waiting)))
        return replace(
            result, refused=[f"{one.name}: {one.message}" for one in waiting], accepted=[]
        )
    trials = await _try_members(observation, desired, rotation.quiet, hosts)
    refused = obstacles(trials, rotation.generation)
    accepted = sorted(accepted_clients(trials))
    if rotation.adopted:
        report = warn if refused else inform
        report(adoption_verdict(refused, accepted, clients_folder(desired)))
    elif refused:
        warn(failure_text(desired.cluster, rotation.generation, refused, clients_folder(desired)))
    else:
        inform(success_text(rotation.generation, accepted))
    restarts = [f"test the clients at {trial.member} without the previous CA" for trial in trials]
    return replace(
        result,
        done=[*(result.done or ()), *restarts],
        refused=refused,
        accepted=[*accepted, *client_targets(desired)],
    )


async def _try_members(
    observation: Observation, desired: Desired, quiet: float, hosts: Hosts
) -> list[Trial]:
    """Restart members in turn without the previous CA, and return each one's client test results.

    This finds the clients that would fail at the end of a CA rotation. Each member gets the
    previous CA back after its test. Once a client has been rejected, a member is tested only if it
    has clients whose result is still unknown.
    """
    names = sorted(observation.reached, key=lambda name: (observation[name].is_leader, name))
    names += sorted(observation.why_unreachable)  # their trial fails, so the check cannot pass
    interrupts = Interrupts(hosts, desired.limits.whole + quiet + FURTHER * len(names))
    refused_before = await _read_refused_clients(names, desired, hosts)
    trials: list[Trial] = []
    for name in names:
        expected = await lasting_clients(name, desired, hosts)
        if not needs_trial(expected, trials):
            continue
        trial = Trial(member=name, expected=expected, known=refused_before)
        seconds = min(quiet, FURTHER) if trials else quiet
        try:
            with interrupts.handled():
                await _try_member(trial, seconds, desired, hosts, interrupts)
        except OperationError:
            await follow_plan(plan, desired, hosts)
            raise
        await follow_plan(plan, desired, hosts)
        interrupts.between_steps()
        trials.append(trial)
    return trials


async def _read_refused_clients(
    names: list[str], desired: Desired, hosts: Hosts
) -> set[RefusedClient]:
    journals = await asyncio.gather(*(read_rejections(name, desired, hosts) for name in names))
    refused: set[RefusedClient] = set()
    for name, journal in zip(names, journals, strict=True):
        refused.update(refused_clients(name, journal))
    return refused


async def _try_member(
    trial: Trial, seconds: float, desired: Desired, hosts: Hosts, interrupts: Interrupts
) -> None:
    """Restart the member without the previous CA, and record its clients in `trial`."""
    name = trial.member
    await _move_leadership(name, desired, hosts)
    print_progress(
        f"restart {name} without the previous CA, "
        f"then wait {seconds:.0f} s for clients that it refuses"
    )
    await hosts.run(name, _trial_script("drop_previous", desired.target(name).file_set))
    await wait_healthy(desired, hosts, "step")
    await _test_journal(trial, desired, hosts)
    if not trial.has_journal:
        return
    await _watch_clients(trial, seconds, desired, hosts, interrupts)
    if trial.rejections_by_client():
        await _find_new_certificates(trial, desired, hosts, interrupts)
        return
    # A member that was down would have refused no client.
    await wait_healthy(desired, hosts, "step")
    await _test_journal(trial, desired, hosts)


def _undecided_clients(trial: Trial) -> set[str]:
    """Return the clients for which it is still unknown whether they have a new client certificate.

    They rejected the member's server certificate, because they trust only the previous CA. That
    ends the TLS handshake before they present their own certificate.
    """
    distrusting = set()
    for client, rejections in trial.rejections_by_client().items():
        if all(rejection.is_distrust for rejection in rejections):
            distrusting.add(client)
    return distrusting - trial.with_certificate


async def _move_leadership(name: str, desired: Desired, hosts: Hosts) -> None:
    """Wait for a healthy cluster and move leadership off `name`. Refuse if it cannot restart."""
    observation = await wait_healthy(desired, hosts, "step", stable_seconds=0)
    observation = await with_links(observation, desired, hosts)
    if refusal := refuse_interruption(name, observation):
        raise refusal.error()
    successor = new_leader(observation, name, set())
    if observation[name].is_leader and successor:
        step = MoveLeader(members=(name, successor))
        with shown_step(str(step), step.action):
            await apply_step(step, observation, desired, hosts)


async def _test_journal(trial: Trial, desired: Desired, hosts: Hosts) -> None:
    """Check that etcd logs rejected TLS connections, by causing one and reading the journal.

    Set `trial.has_journal` to the result. Errors while reading the journal are not suppressed.
    """
    earlier = set(trial.rejections)
    handshake = Script("fail_handshake", {"PORT": str(desired.client_port)})
    await hosts.run(trial.member, handshake, desired.limits.observe)
    end = hosts.clock() + JOURNAL
    while True:
        is_late = hosts.clock() >= end
        trial.rejections |= await _read_journal(trial.member, desired, hosts)
        trial.has_journal = any(rejection.is_own_test for rejection in trial.rejections - earlier)
        if trial.has_journal or is_late:
            return
        await hosts.sleep(1)


async def _watch_clients(
    trial: Trial, seconds: float, desired: Desired, hosts: Hosts, interrupts: Interrupts
) -> None:
    """Record the clients that the member accepts or refuses, watching for up to `seconds`."""
    reported_at = hosts.clock()
    end = reported_at + seconds
    async for lasting in _lasting_connections(trial, desired, hosts, interrupts):
        trial.accepted |= {client_name(source, trial.member) for source in lasting}
        now = hosts.clock()
        if trial.rejections_by_client():
            end = min(end, now + MORE)
        if now >= end:
            return
        if now - reported_at > EVERY:
            print_progress(
                f"waiting: {trial.member} has refused no client yet, {end - now:.0f} s left"
            )
            reported_at = now


async def _find_new_certificates(
    trial: Trial, desired: Desired, hosts: Hosts, interrupts: Interrupts
) -> None:
    """Record in `trial` the clients that have a new certificate and only need a restart.

    Kubernetes API servers reload their own certificate immediately, but not a new ca.crt. Such a
    client rejects the member before it presents its own certificate. The member is therefore made
    to serve a chain to the previous CA again, while it accepts only new client certificates. The
    clients that then connect have a new certificate.
    """
    name = trial.member
    if not _undecided_clients(trial):
        return
    earlier = await read_connections(name, desired, hosts)
    await hosts.run(name, _trial_script("serve_chain", desired.target(name).file_set))
    end = hosts.clock() + CHAIN
    async for lasting in _lasting_connections(trial, desired, hosts, interrupts):
        trial.with_certificate |= {client_name(source, name) for source in lasting - earlier}
        if not _undecided_clients(trial) or hosts.clock() >= end:
            return


async def _lasting_connections(
    trial: Trial, desired: Desired, hosts: Hosts, interrupts: Interrupts
) -> AsyncIterator[set[str]]:
    """Poll the member's client connections until interrupted, and yield those seen twice in a row.

    Each poll also reads the journal into `trial`.
    """
    previous: set[str] | None = None
    while not interrupts.requested:
        current: set[str] = set()
        # After an error, the next poll reads the same journal lines.
        with suppress(UnreachableError, ScriptError):
            trial.rejections |= await _read_journal(trial.member, desired, hosts)
            current = await read_connections(trial.member, desired, hosts)
        if previous is not None:
            yield previous & current
        previous = current
        await hosts.sleep(LASTING_SECONDS)


async def _read_journal(name: str, desired: Desired, hosts: Hosts) -> set[Rejection]:
    return parse_rejections(await hosts.run(name, WHOLE_JOURNAL, desired.limits.observe))


def _trial_script(name: str, file_set: FileSet) -> Script:
    """Return the script `name`, which tests a member without the previous CA.

    The script works on a temporary copy of the member's certificates in `file_set`.
    """
    trial = copy_with(
        file_set, credentials=f"{file_set.credentials}-new", restart=f"{file_set.restart}-new"
    )
    return Script(name, {"PREVIOUS": file_set.credentials, **trial.variables})
