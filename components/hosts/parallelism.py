"""Refuses runs whose `--parallel` is too low to replace a machine.

Pulumi runs at most that many operations at once. A `guard` counts as one while it waits for its
member, and so can the `join` of a new member. If no operation is left to install the member, it has
left the cluster and cannot come back in this run.
"""

from etcd_cluster.advice.actions import Again
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages, sdk
from etcd_cluster.components.hosts.guards import guarded_machine, replaced_machines
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.late import is_new_machine


async def handle_low_parallelism(late: LateSpec, state: RecordedState) -> None:
    """Keep a run with a low `--parallel` from hanging, or raise RunError if it is too low."""
    allowed = sdk.parallel_operations()
    if allowed <= len(late.spec.members):
        sdk.lift_thread_limit()
        await _refuse_blocked_run(allowed, late, state)


async def _refuse_blocked_run(allowed: int, late: LateSpec, state: RecordedState) -> None:
    """Raise RunError if the commands that wait for members could occupy all of `--parallel`."""
    members = late.spec.members
    in_turn = {name for name, member in members.items() if is_new_machine(member)}
    replaced = await replaced_machines(late, state)
    added = {name for name in members if not guarded_machine(name, state)}
    waiting = bool(replaced & in_turn) + len((replaced - in_turn) | added)
    if replaced and allowed <= waiting:
        problem = (
            f"--parallel {allowed} is too low to replace a machine: "
            "Pulumi could not install a member while it waits for that member"
        )
        fix = fix_option(Again(add=("--parallel", str(waiting + 1))))
        raise messages.RefusedRunError(problem_with_fix(problem, [fix]))
