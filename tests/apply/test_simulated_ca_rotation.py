"""Simulated runs that replace the authorities: each run is killed at every boundary, and members always have quorum."""

import asyncio
import json
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from itertools import count

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.apply.converge import converge
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.rotation.phases import last_valid_phase, next_phase
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.authorities import Rotation, Trust
from etcd_cluster.state.rejections import OWN_TEST
from etcd_cluster.workflows.rotation.previous_clients import with_previous_clients
from tests.helpers.bounds import KILL_STEP
from tests.helpers.desired_states import desired, file_set
from tests.helpers.machines import Machine
from tests.helpers.world import KilledError, World, world

pytestmark = pytest.mark.slow

FIRST = Rotation()
CUTS = range(0, 28, KILL_STEP)  # more than a phase has that restarts each member once


@dataclass
class Trusting(World):
    """Two members are connected only if each trusts the certificate of the other one."""

    def trust(self, name: str) -> Trust:
        """The certificate is read at each handshake, the trust bundle when the process starts."""
        machine = self.machines[name]
        signs, running = (machine.stored[one or ""]["CREDENTIALS"] for one in (machine.current, machine.running))
        trusted = [int(one) for one in running.removesuffix("-new").partition("-")[2].split("+")]
        return Trust(signs=int(signs[0]), trusted=tuple(trusted[-1:] if running.endswith("-new") else trusted))

    def up(self) -> list[str]:
        running = super().up()
        trust = {name: self.trust(name) for name in running}

        def peers(one: Trust) -> int:
            return sum(one.signs in other.trusted and other.signs in one.trusted for other in trust.values())

        return [name for name in running if 2 * peers(trust[name]) > len(self.machines)]

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        output = await super().run(name, script, seconds)
        recorded = all(machine.identity for machine in self.machines.values())
        assert not recorded or self.quorum(), f"{script.name} on {name}: the members do not trust each other"
        return output

    def _drop_previous(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        self._switch_file_set(name, machine, values | {"RESTARTED": "yes"})

    def _connections(self, *_: object) -> None:
        """No client is connected."""

    _fail_handshake = _connections

    def _rejected(self, *_: object) -> str:
        """No client is refused."""
        handshakes = sum(script == "fail_handshake" for script, _ in self.done)
        return json.dumps({"remote-addr": f"127.0.0.1:{handshakes}", "error": OWN_TEST})


def rollout(place: Trusting, now: Rotation, cut: int | None = None) -> None:
    """The rollout of one phase. It is killed at the boundary `cut`, counted from now."""
    trust = now.trust("peer")
    place.pass_gate()
    place.cut = None if cut is None else 2 * place.changes + cut
    bundle = "+".join(map(str, trust.trusted))
    wanted = copy_with(file_set(credentials=f"{trust.signs}-{bundle}"), restart=bundle)
    place.wanted = copy_with(desired(len(place.machines), wanted), renewal=copy_with(now, quiet=1))

    async def run() -> str:
        return (await with_previous_clients(await converge(place.wanted, place), place.wanted, place)).as_json()

    assert set(json.loads(asyncio.run(run()))["members"]) == set(place.machines)
    assert {place.trust(name) for name in place.machines} == {trust}
    assert {machine.current for machine in place.machines.values()} == {wanted.id}


def cluster() -> Trusting:
    place = Trusting(wanted=desired(3), machines=world(3).machines)
    rollout(place, FIRST)
    return place


def phases(last: Rotation = FIRST) -> list[Rotation]:
    found = [last]
    while len(found) == 1 or found[-1].phase != "done":
        passed = copy_with(found[-1], accepted=())
        found.append(next_phase(passed, 2, revoked=False))  # type: ignore[arg-type]
    return found[1:]


def test_every_phase_can_be_killed_anywhere_and_the_next_run_repeats_it() -> None:
    killed, place = 0, cluster()
    for now in phases():
        for cut in count(step=KILL_STEP):
            copy = deepcopy(place)
            with suppress(KilledError):
                rollout(copy, now, cut)
                break
            killed += 1
            rollout(copy, now)
        place = copy
    assert killed * KILL_STEP > 30


def test_the_check_can_be_repeated_after_a_run_that_dropped_the_previous_authority_was_killed_anywhere() -> None:
    place, (trust, sign, check, done) = cluster(), phases()
    for now in (trust, sign):
        rollout(place, now)
    for cut in CUTS[::3]:
        with suppress(KilledError):
            rollout(place, done, cut)
        rollout(place, check)


def test_a_rotation_can_be_cancelled_after_a_run_that_was_killed_anywhere() -> None:
    for cut in CUTS:
        place = cluster()
        with suppress(KilledError):
            rollout(place, phases()[0], cut)
        rollout(place, FIRST)


def test_a_rotation_can_be_continued_after_a_run_that_cancelled_it_was_killed_anywhere() -> None:
    for cut in CUTS[::3]:
        place, trust = cluster(), phases()[0]
        rollout(place, trust)
        with suppress(KilledError):
            rollout(place, FIRST, cut)
        for now in phases(last_valid_phase(trust, FIRST, trust.generation, has_signed=False)):
            rollout(place, now)


def test_this_simulation_notices_a_phase_that_is_left_out() -> None:
    place = cluster()
    with pytest.raises((AssertionError, OperationError)):
        rollout(place, Rotation(generation=2))
