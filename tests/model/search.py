"""Searches all states after some disturbances, checks each plan, and follows the plans after the faults have ended."""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field

from etcd_cluster.plan.members.leave import plan_leave
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.rollout.pausing import as_planned, paused_in
from etcd_cluster.plan.steps import Plan, Refusal
from tests.model.cluster import Cluster, DesiredMember
from tests.model.comings import Doing
from tests.model.effects import doing
from tests.model.endings import endangered, healed, hopeless, maybe_expelled
from tests.model.file_sets import NAMES
from tests.model.invariants import broken
from tests.model.seen import Look, look, observation, wanted
from tests.model.verdicts import disorder, matches_configuration, unclear

Disturbances = Callable[[Cluster], Iterable[Cluster]]
LONGEST = 60  # steps until the end of any run


@dataclass
class Search:
    """The results so far. Every state is planned and checked once."""

    planned: dict[tuple[Look, DesiredMember, int], Plan | Refusal] = field(default_factory=dict)
    steps: dict[Cluster, Plan | Refusal] = field(default_factory=dict)
    ended: set[Cluster] = field(default_factory=set)

    @property
    def states(self) -> set[int]:
        """Hashes of all planned states that look different."""
        return {hash((what, target)) for what, target, leaves in self.planned if not leaves}

    def plan(self, one: Cluster) -> Plan | Refusal:
        """The plan. Asserts that it breaks no invariant."""
        known = self.steps.get(one)
        if known is None:
            known = self.steps[one] = self._planned(one, 0)
            if faults := list(judged(one, known)):
                raise AssertionError(report(one, known, faults))
        return known

    def _planned(self, one: Cluster, leaves: int) -> Plan | Refusal:
        key = look(one), one.target, leaves
        if key not in self.planned:
            there, desired = observation(key[0]), wanted(one.target)
            self.planned[key] = plan_leave(there, desired, f"m{leaves}") if leaves else plan(there, desired)
        return self.planned[key]

    def after(self, one: Cluster) -> Doing:
        """The states after the next step, interrupted or done. Empty if there is no step."""
        return self._done(one, self.plan(one))

    def left(self, one: Cluster, number: int) -> Doing:
        """The states after the next step with which a member leaves."""
        steps = self._planned(one, number)
        if isinstance(steps, Refusal):
            faults = list(unclear(steps))
        else:
            faults = [fault for step in steps[:1] for fault in broken(one, step, number)]
        if faults:
            raise AssertionError(report(one, steps, [f"m{number} leaves", *faults]))
        return self._done(one, steps)

    def _done(self, one: Cluster, steps: Plan | Refusal) -> Doing:
        if isinstance(steps, Refusal) or not steps:
            return Doing((), None)
        try:
            cut, done = doing(steps[0], _aimed(one, steps))
            cut = tuple(other._replace(target=other.target._replace(file_set=one.target.file_set)) for other in cut)
            return Doing(cut, done and done._replace(target=done.target._replace(file_set=one.target.file_set)))
        except AssertionError as error:
            raise AssertionError(report(one, steps, [str(error)])) from None

    def everywhere(self, start: Iterable[Cluster], disturbed: Disturbances, times: int) -> None:
        """Checks all states that `times` disturbances and interruptions can lead to."""
        waiting = deque((one, times) for one in start)
        reached: dict[Cluster, int] = {}
        while waiting:
            one, left = waiting.popleft()
            if reached.get(one, -1) >= left:
                continue
            reached[one] = left
            waiting.extendleft((other, left) for other in self.after(one).all)
            for number in maybe_expelled(one):  # the user follows the fix, which is no disturbance
                stopped = one.put(number, wanted=False, running=None, opened=False)
                waiting.appendleft((stopped.put(number, data=None, identity=None), left))
            if left:
                waiting.extend((other, left - 1) for other in disturbed(one))
                leaves = [other for number in one.target.members for other in self.left(one, number).all]
                waiting.extend((other, left - 1) for other in leaves)
        for one in reached:
            self.ends_well(healed(one))

    def ends_well(self, one: Cluster) -> None:
        """Asserts that the plans lead to the desired state now, unless only an administrator can help."""
        fix_option: list[Cluster] = []
        while one not in self.ended:
            fix_option.append(one)
            steps = self.plan(one)
            if isinstance(steps, Refusal):
                assert any(hopeless(one)), report(one, steps, ["7: refused without a reason"])
                break
            if not steps:
                break
            following = self.after(one).done
            if following is None:
                assert any(hopeless(one)), report(one, steps, ["7: its first step cannot be done"])
                break
            assert following not in fix_option, report(one, steps, ["7: the plans repeat in a circle"])
            assert len(fix_option) < LONGEST, report(one, steps, ["7: the plans do not end"])
            one = following
        self.ended.update(fix_option)


def judged(one: Cluster, steps: Plan | Refusal) -> Iterator[str]:
    """Errors of the plan."""
    if isinstance(steps, Refusal):
        yield from unclear(steps)
        if not any(endangered(one)):
            yield "refused without any danger"
        return
    if not steps:
        if not matches_configuration(one):
            yield "7: there is no step left, but the cluster does not match the configuration"
        return
    yield from disorder(one, steps)
    yield from broken(_aimed(one, steps), steps[0])


def _aimed(one: Cluster, steps: Plan) -> Cluster:
    """The cluster whose target is the file set that the first step activates. In a pause, that can be another one."""
    name = steps[0].members[0]
    if name not in paused_in(steps):
        return one
    held = as_planned(steps, observation(look(one)), wanted(one.target))
    return one._replace(target=one.target._replace(file_set=NAMES[held.target(name).file_set.id]))


def report(one: Cluster, steps: Plan | Refusal, faults: list[str]) -> str:
    """The state, its plan, and the errors of the plan as text."""
    hosts = [f"  m{number}: {host}" for number, host in enumerate(one.hosts, 1)]
    rest = one._replace(hosts=())
    plans = [steps.message] if isinstance(steps, Refusal) else [str(step) for step in steps]
    return "\n".join(["; ".join(faults), *hosts, f"  {rest}", "the plan:", *(f"  {line}" for line in plans)])
