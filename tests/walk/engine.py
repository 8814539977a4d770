"""`pulumi up` for existing hosts: which resource runs when, as docs/architecture.md describes it.

The commands of the resources are the real ones. Left out are `guard`, which only waits, and most of the preflight.
"""

import asyncio
import io
import json
import os
import sys
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import datetime
from functools import cache, partial
from unittest.mock import patch

import pulumi

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.advice.fixes import Fix
from etcd_cluster.apply.members.departures import check_departures
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.common.command import Answer
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge import probe
from etcd_cluster.components.cluster.phase import RolloutResult, phase_after_run
from etcd_cluster.components.cluster.preview import ADDED_BY_RUN
from etcd_cluster.components.stack import protection
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.plan.adoption.phases import next_adoption_phase
from etcd_cluster.plan.adoption.refusals import no_former_certificates
from etcd_cluster.plan.adoption.takeover import refusals_before_installation
from etcd_cluster.plan.ownership import refuse_unknown_owner
from etcd_cluster.plan.planner import refuse_foreign
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.plan.rotation.phases import last_valid_phase, next_phase, refuse_idle_revocation
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.review.review import Review
from etcd_cluster.stack.client_directories import ClientFiles
from etcd_cluster.stack.clusters import find_cluster
from etcd_cluster.stack.export import newest_desired, parse_desired
from etcd_cluster.stack.previous_output import PREVIOUS
from etcd_cluster.state.adoption.former_etcd import Adopted
from etcd_cluster.state.authorities import Rotation, RotationPhases
from etcd_cluster.state.desired import Desired, FileSet
from etcd_cluster.state.inventory import Inventory
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.recorded import LastRun, exported_resources
from tests.walk.edges import previews, runs, started_by_pulumi
from tests.walk.etcd import settle
from tests.walk.hosts import Connections, Run
from tests.walk.layout import check_once
from tests.walk.preflight import run_preflight
from tests.walk.scripts import NOT_WRITABLE
from tests.walk.stack import Declared, Recorded, Resources, common, file_set, target, wanted

Task = Callable[[], None]
parsed = cache(parse_arguments)


def run_command(*argv: str, stdin: str = "") -> Answer:
    command, options = parsed(argv)
    return command.action(options, stdin)


def operation(*argv: str, stdin: str, previous: str = "") -> str:
    """The output of a command that Pulumi runs."""
    os.environ[PREVIOUS] = previous
    runs[-1].start_process()
    with started_by_pulumi(), patch.object(sys, "stdin", io.StringIO(stdin)):
        return run_command(*argv, stdin=stdin).text


class Up:
    """One run. OperationError if it fails."""

    def __init__(self, run: Run) -> None:
        self.run, self.world = run, run.world
        self.configuration, self.stack = run.world.configuration, run.world.stack
        resources, last = exported_resources(self.stack.exported()), LastRun.parse(self.stack.last_run)
        self.recorded_state = RecordedState(cluster="c", is_stack_cluster=True, last=last, resources=resources)
        protection.refuse_after_destroy(self.recorded_state)
        self.is_takeover = bool(self.configuration.adopt) and not self.stack.cluster_id
        self.stack.root_tools |= self.configuration.authentication is not None
        self.renewal = self._phase()
        self._check_revocation()
        if self.is_takeover:
            self.stack.adopted = self._look_at_former_cluster()
        self.wanted = wanted(self.configuration, self.stack, self.renewal)
        if self.renewal.phase != "done":
            self.phase = {"renewal": self.renewal.model_dump(mode="json") | {"quiet": 1}}
        else:
            self.phase = {}
        self.desired = probe.desired_state(self.wanted | self.phase, self.recorded_state)
        self.leaving: frozenset[str] = frozenset()
        self.has_rolled_out = False
        self.owners: Observation | None = None  # shows whose hosts these are
        self.warning: Fix = ()  # the advice of the preview, if `status` cannot read the stack yet

    @property
    def _file_set(self) -> FileSet:
        return file_set(self.configuration, self.stack, self.renewal)

    def _phase(self) -> Rotation:
        last = self.stack.completed
        if self.is_takeover:
            return Rotation(generation=self.configuration.generation, phase="trust", adopted=True)
        if not (self.stack.rollout or self.stack.last_cluster_id):
            return Rotation(generation=self.configuration.generation)
        if last.adopted:
            return self._phase_of_adoption(last)
        generation, begun = self.configuration.generation, self.stack.begun
        last = last_valid_phase(last, begun, generation, has_signed=begun.phase == "sign")
        now = next_phase(last, generation, revoked=self.configuration.revoke, begun=begun)
        if isinstance(now, Refusal):
            raise now.error()
        return now

    def _check_revocation(self) -> None:
        applied = self.stack.applied
        is_added = self.configuration.revoke and applied and not applied.revoke
        phases = RotationPhases(completed=self.stack.completed, now=self.renewal)
        if is_added and (refusal := refuse_idle_revocation(phases, self.configuration.generation)):
            raise refusal.error()

    def _phase_of_adoption(self, last: Rotation) -> Rotation:
        configuration, taken = self.configuration, self.stack.adopted.members
        now = next_adoption_phase(
            last, replace=configuration.replace, revoked=configuration.revoke, begun=self.stack.begun
        )
        new = tuple(one.name for one in configuration.members if taken.get(one.name) != str(one.key))
        if now.serves_adopted and new:
            raise no_former_certificates(new).error()
        return now

    def _look_at_former_cluster(self) -> Adopted:
        desired = Desired.model_validate(wanted(self.configuration, self.stack, self.renewal))
        if refusals := refusals_before_installation(asyncio.run(probe.observe_now(desired)), desired):
            raise refusals[0].error()
        trusted = set()
        for machine in map(self.world.machines.get, self.configuration.names):
            is_taken = machine.kept and machine.kept.stage and machine.kept.token.startswith(self.stack.prefix)
            trusted.update(machine.kept.trusted if is_taken else machine.certificates[1] if machine.current else ())
        return Adopted(
            cluster_id=self.configuration.adopt,
            members={member.name: str(member.key) for member in self.configuration.members},
            authorities={"peer": tuple(sorted(trusted))},
            expires=datetime.max,
        )

    def look(self) -> probe.ProbeResult:
        """The probe logs in to the configured hosts. A member that is down is shown on its successor already."""
        world = self.world.copy() if self.world.successors else self.world
        for name in self.world.successors.keys() & self.configuration.names:
            if not world.machines[name].running:
                world.move_to_successor(name)
        with patch.object(self.run, "world", world):
            seen = asyncio.run(probe.observe_now(copy_with(self.desired, departed=()), inspects=True))
        return probe.ProbeResult(desired=self.desired, recreated=frozenset(), observation=seen)

    def _facts_of_engine(self) -> tuple[probe.ProbeResult, list[str], list[str]]:
        """The observation, the members that join, and those whose hosts have lost files."""
        seen = self.look()
        recorded = {name for name, resources in self.stack.members.items() if resources.membership}
        # For an existing host, the program compares only the recorded machine.
        kept = {name for name in recorded if not (self.stack.members[name].has_left and self.configuration.vms)}
        created = [one.name for one in self.configuration.members if one.name not in kept or self._leaves_first(one)]
        joining = seen.joining({name: name in recorded for name in created})
        return seen, joining, list(filter(self._has_lost_files, self.configuration.names))

    def preview(self) -> Review | None:
        self._check_departures()
        seen, *facts = self._facts_of_engine()
        review = probe.review_run(seen, *facts, probe.NO_CHANGES)
        for text in (review.text, *review.cautions):
            check_once(text)
        if review.refusal:
            raise previews[-1]
        if newest_desired(find_cluster(self.recorded_state.resources, "c")) is None:
            self.warning = self._advice(seen.observation)
        return review

    def _advice(self, seen: Observation) -> Fix:
        return preview(seen, self.desired).fix if seen.hosts else probe._connection_fix(seen, self.desired)

    @property
    def changes_resources(self) -> bool:
        """Whether the desired state is another one than the last rollout has recorded."""
        recorded = json.loads(self.stack.rollout.stdin) if self.stack.rollout else {}
        for member in recorded.get("members", ()):
            member["host_identity"] = "" if member.get("data_volume") else member["host_identity"]
        wanted = json.loads(json.dumps(self.wanted | self.phase))
        return wanted != {key: recorded[key] for key in recorded.keys() - ADDED_BY_RUN}

    def check(self) -> None:
        """The checks before the first resource, as components/program.py runs them."""
        self._check_departures()
        has_membership = any(resources.membership for resources in self.stack.members.values())
        if has_membership and self.changes_resources and probe.early_refusal(*self._facts_of_engine()):
            raise previews[-1]

    def update(self) -> None:
        self.check()
        self.stack.begun = self.renewal
        self.stack.has_authorities = True
        self.stack.staging.begin(self._file_set)
        self._apply_members()
        self.stack.adoption_check = self._input_with_all_hosts() if self.wanted.get("adopt") else None
        self._bootstrap()
        self._rollout()
        self._create_safeguards()
        gone = [name for name in self.stack.members if not self.configuration.member(name)]
        side_by_side([self._deleted(name) for name in gone])

    def _create_safeguards(self) -> None:
        """Create the resources whose commands `pulumi destroy` runs first."""
        configuration, stack = self.configuration, self.stack
        if stack.applied and stack.applied.setup != configuration.setup:
            self.run.change()  # the run can be killed after an installation that needs no step of the rollout
        stack.client_files = ClientFiles(cluster="", stacks=("s",), authorities=()).model_dump_json()
        stdin = self._input_with_all_hosts(recovery_page="the password")
        options = ("--required",) if configuration.before_destroy == "required" else ()
        stack.last_backup = (options, stdin) if configuration.backup else None
        stack.has_last_backup = bool(configuration.backup)
        stack.last_cluster_id, self.world.is_destroy_wanted = stack.cluster_id, False
        stack.applied, stack.has_protected_marker = (
            configuration,
            bool(configuration.vms and configuration.protect_data),
        )
        output = json.loads(stack.rollout.stdout)
        is_complete = not (output["waiting"] or output.get("left_out"))
        stack.staging.finish(self._file_set, self.world.hours, is_complete=is_complete)
        stack.applied_rebuilds = {member.name: member.rebuild for member in self.configuration.members}

    def _input_with_all_hosts(self, **keys: str) -> str:
        members = [target(member, is_vm=bool(self.configuration.vms)) for member in self.configuration.members]
        return json.dumps(common(self.stack) | {"members": members, **keys})

    def _apply_members(self) -> None:
        side_by_side([self._member(member) for member in self.configuration.members])

    def _leaves_first(self, member: Declared) -> bool:
        return member.name in self.leaving

    def _check_departures(self) -> None:
        """As components/hosts/departures.py does it."""
        known = self.stack.members
        staying = [member for member in self.configuration.members if member.name in known]
        replaced = [member.name for member in staying if known[member.name].declared.key != member.key]
        recorded = {name: one for name, one in sorted(known.items()) if one.membership or name in replaced}
        if not replaced and recorded.keys() <= {*self.desired.names}:
            return
        members = [
            parse_desired(one.membership.stdin if one.membership else one.own).target(name)
            for name, one in recorded.items()
        ]
        # As `with_configured_logins` does it. A killed run can have replaced a host, but not yet its membership.
        kept = {*self.desired.names} - {*replaced}
        members = [
            copy_with(one, host=self.desired.target(one.name).host) if one.name in kept else one for one in members
        ]
        roster = {
            "members": [member for member in members if member.name in self.desired.names],
            "departed": [member for member in members if member.name not in self.desired.names],
            "known_cluster": self.stack.cluster_id,
            "adopt": self.desired.adopt,
            "preflight": self.desired.preflight,
        }
        desired = Desired.model_validate(common(self.stack) | roster)
        newcomers = tuple(name for name in replaced if not recorded[name].membership)
        notes = MemberNotes(newcomers=newcomers, returning=self.configuration.version)
        self.leaving = asyncio.run(check_departures(desired, replaced, list(map(self.desired.target, replaced)), notes))

    def _has_lost_files(self, name: str) -> bool:
        resources, machine = self.stack.members.get(name), self.world.machines[name]
        is_same_host = resources and resources.declared.key == self.configuration.member(name).key == machine.key
        if not (is_same_host and resources.installed and machine.is_accessible):
            return False
        lines = [*(f"store /opt/etcd/{store}" for store in machine.installed), "user yes" if machine.has_user else ""]
        command = "".join(f" /opt/etcd/{store}" for store in resources.installed[0].directories)
        lines.append(f"digest {machine.setup}")
        return bool(Inventory.read("\n".join(lines)).missing(command, f"SETUP_DIGEST={resources.installed[1]}"))

    def _member(self, member: Declared) -> Iterator[Task]:
        name = member.name
        own = json.dumps(common(self.stack) | {"members": [target(member)], "on_leave": self.configuration.on_leave})
        if (previous := self.stack.members.get(name)) and previous.declared.key != member.key:
            yield from self._deleted(name)
            self.stack.members[name] = replace(previous, declared=member, checked=False)
        if name in self.world.successors:
            self.world.move_to_successor(name)
            settle(self.world)
        resources = self.stack.members.setdefault(name, Resources(member, own))
        resources.own, resources.has_shutdown = own, True
        yield partial(self._preflight, name)
        yield partial(self._install, name)
        resources.declared = member
        yield partial(self._membership, name)

    def _deleted(self, name: str) -> Iterator[Task]:
        resources = self.stack.members[name]
        yield partial(self._leave, name)
        resources.installed = None
        if resources.has_shutdown:
            yield partial(operation, "shutdown", name, stdin=resources.own)
            resources.has_shutdown = False
        yield partial(operation, "vacate", name, stdin=resources.own)
        del self.stack.members[name]

    def _leave(self, name: str) -> None:
        """Pulumi keeps a resource that it has deleted for a replacement, and does not delete it again."""
        resources = self.stack.members[name]
        if resources.membership and not resources.has_left:
            operation("leave", name, stdin=resources.membership.stdin)
            self.run.change()
        if not self.configuration.member(name):
            resources.membership = None
        resources.has_left = resources.membership is not None

    def _preflight(self, name: str) -> None:
        """After it has passed once, no unreachable host stops it."""
        resources = self.stack.members[name]
        if not resources.checked:
            run_preflight(self.run, self.desired, name)
        resources.checked = True

    def _install(self, name: str) -> None:
        resources, machine = self.stack.members[name], self.world.machines[name]
        made = self._file_set
        inputs = made, self.configuration.setup
        if resources.installed == inputs and not self._has_lost_files(name):
            return
        self.run.start_process()
        error = Connections(self.run, self.desired.members).obstacle(name)
        if (error or machine.login) and resources.installed:
            return  # it keeps its recorded inputs
        self._check_ownership(name)
        if error:
            raise OperationError(str(error), *self.warning)
        if machine.read_only:
            raise OperationError(f"{name}: install failed on the host: {NOT_WRITABLE}")
        self.run.change()
        machine.installed, machine.has_user = machine.installed | {*made.directories}, True
        machine.backups, resources.installed = self.configuration.backup, inputs
        machine.setup, machine.installed_at = self.configuration.setup, self.world.count()
        settle(self.world)

    def _check_ownership(self, name: str) -> None:
        """As components/hosts/ownership.py does it. Only this stack can log in to its VMs."""
        if self.is_takeover or self.configuration.vms or (self.owners and name in self.owners.reached):
            return
        seen = self.look().observation
        if refusal := refuse_foreign(seen, self.desired) or refuse_unknown_owner(seen, self.desired, name):
            raise refusal.error()
        self.owners = seen

    def _membership(self, name: str) -> None:
        resources, stdin = self.stack.members[name], json.dumps(self.wanted)
        is_created = resources.membership is None or resources.has_left
        if is_created:
            operation("join", name, "--machine", "key", *(["--now"] if self.leaving else []), stdin=stdin)
        if is_created or resources.membership.stdin != stdin:
            self.run.change()
            stamp = self.world.count()
            resources.membership, resources.has_left = Recorded(stdin, str(stamp), stamp), False
            resources.first_rebuild = self.desired.target(name).first_rebuild

    def _bootstrap(self) -> None:
        if self.configuration.clients and not self.stack.cluster_id and not self.is_takeover:
            stdin = json.dumps(self.wanted)
            stdout = operation("converge", "--bootstrap", stdin=stdin)
            self.run.change()
            self.stack.bootstrap = Recorded(stdin, stdout, self.world.count())

    def _rollout(self) -> None:
        known = {"known_cluster": json.loads(self.stack.bootstrap.stdout)["cluster_id"]} if self.stack.bootstrap else {}
        if not known and not self.stack.rollout and self.stack.last_cluster_id:
            known = {"known_cluster": self.stack.last_cluster_id}
        stamps = " ".join(self.stack.members[name].membership.stdout for name in self.configuration.names)
        stdin, last = json.dumps(self.wanted | self.phase | known | {"stamps": stamps}), self.stack.rollout
        if last is None or last.stdin != stdin or self._differs():
            self.has_rolled_out = True
            stdout = operation("converge", stdin=stdin, previous=last.stdout if last else "")
            self.run.change()
            self.stack.rollout = Recorded(stdin, stdout, self.world.count())
        output = json.loads(self.stack.rollout.stdout)
        result = RolloutResult(
            waiting=output["waiting"],
            left_out=output.get("left_out", ()),
            refused=output.get("refused"),
            accepted=output.get("accepted"),
        )
        if result.waiting:
            pulumi.log.warn("the change of c is paused")
        last = self.renewal if self.is_takeover else self.stack.completed  # as `Adoption.phases` has it
        try:
            self.stack.completed = phase_after_run(last, self.renewal, result)
        except pulumi.RunError as error:
            raise OperationError(str(error)) from None

    def _differs(self) -> bool:
        seen = self.look()
        is_back = "left_out" in self.stack.rollout.stdout and not seen.observation.unreachable
        return is_back or not seen.observation.hosts or probe.is_repair_needed(seen)


def side_by_side(chains: list[Iterator[Task]]) -> None:
    """Runs each chain until it ends or fails. One with a retryable refusal goes on after the others."""
    errors: list[OperationError] = []
    waiting = [(chain, next(chain, None)) for chain in chains]
    progress = True
    while waiting and progress:
        tried, waiting, progress, refusals = waiting, [], False, []
        for chain, first in tried:
            task = first
            try:
                while task:
                    task()
                    task, progress = next(chain, None), True
            except OperationError as error:
                is_retryable = isinstance(error, RefusalError) and error.retryable
                (refusals if is_retryable else errors).append(error)
                waiting += [(chain, task)] if is_retryable else []
    if failed := [*errors, *(refusals if waiting else ())]:
        raise failed[0]
