"""The commands that an administrator types. The laws are checked after each one."""

import io
import json
from collections.abc import Callable, Mapping
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, field, replace

from pydantic import TypeAdapter

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import Fix
from etcd_cluster.cli.main import _run_and_print
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.cli.shared.catalog import load_command
from etcd_cluster.common.command import Answer
from etcd_cluster.local import progress
from tests.simulated_pulumi.providers import KilledError
from tests.walk import edges, laws
from tests.walk.client_hosts import kubeadm_init
from tests.walk.etcd import write
from tests.walk.hosts import Run
from tests.walk.layout import check_once, check_output
from tests.walk.program.images import write_image
from tests.walk.program.providers import run_command
from tests.walk.program.verbs import note_switches, type_pulumi
from tests.walk.recovery_folder import recovery_folder
from tests.walk.vms import update_libvirt
from tests.walk.world import World

Line = tuple[str, ...]
UP = ("pulumi", "up")
STATUS = ("status", "--json")
KILLED = 137
FIX = TypeAdapter(Fix)


@dataclass(frozen=True)
class Outcome:
    """What the administrator sees of a command."""

    line: Line
    code: int
    message: str = ""  # the result, or the error
    progress: str = ""
    fix: Fix = ()
    repairs: Mapping[str, Fix] = field(default_factory=dict)  # the fix of each unhealthy member


def command(
    world: World,
    *line: str,
    killed_after: int | None = None,
    operations: int | None = None,
    killed_when: Callable[[World], object] | None = None,
) -> Outcome:
    """Run a command of Pulumi, or one of the product for the stack.

    It can be killed after a number of changes, after a number of Pulumi's operations, or when something has happened.
    """
    update_libvirt(world)
    before, world.most_quorums = world.copy(), 0
    world.hours += 1
    run = Run(world, killed_after, operations, killed_when)
    with recovery_folder(world, is_destroy=laws.is_destroy(line)):
        outcome = _outcome(run, line)
    if line[0] == "pulumi":
        world.shifts = ()
    ending = f"killed after {run.made_changes} changes" if outcome.code == KILLED else f"exit code {outcome.code}"
    error = f": {outcome.message}" if outcome.code and outcome.message else ""
    world.history.append(f"$ {' '.join(line)} -> {ending}{error}")
    if line[:2] == UP:
        note_switches(before, world)
    laws.check(before, world, outcome)
    check_output(outcome.progress)
    if line[0] == "restore" and not before.is_restoring:
        world.restore_source = laws.source_of(line) or "latest"
    if line[:2] == UP and not outcome.code:
        kubeadm_init(world)
    write(world)
    return outcome


def _outcome(run: Run, line: Line) -> Outcome:
    edges.runs[:] = [run]
    progress._printed = 0
    with redirect_stderr(io.StringIO()) as stderr:
        try:
            outcome = _answer(run, line)
        except OperationError as error:
            check_once(str(error))
            repairs = {issue.member: issue.fix for issue in error.issues}
            outcome = Outcome(line, error.exit_code, str(error), fix=error.fix, repairs=repairs)
        except KilledError:
            outcome = Outcome(line, KILLED)
    return replace(Outcome(line, KILLED) if run.is_killed else outcome, progress=stderr.getvalue())


def _answer(run: Run, line: Line) -> Outcome:
    if line[0] != "pulumi":
        return _typed(line, run.world)
    type_pulumi(run, line[1:])
    return Outcome(line, 0)


def _typed(line: Line, world: World) -> Outcome:
    if world.configuration.vms:  # `status` validates the configuration, also before a run in this test's folder
        write_image(world.configuration.vms)
    cluster = ("--cluster", "c") * world.configuration.has_neighbour
    stack = ("--stack", "s", *cluster) if load_command(line[0]).stack_option else ()
    try:
        answer = run_command(*line, *stack)
    except SystemExit as invalid:  # options that exclude each other
        return Outcome(line, invalid.code)
    if line == STATUS:
        return _status(answer)
    is_json = "--json" in line or answer.text.startswith("{")
    if not is_json:
        check_once(answer.text)
    printed = json.loads(answer.text) if is_json else {}
    fix = printed.get("fix", ()) if isinstance(printed, dict) else ()
    return Outcome(line, answer.code, answer.text, fix=FIX.validate_python(fix))


def _status(answer: Answer) -> Outcome:
    printed = json.loads(answer.text)
    repairs = {member["name"]: FIX.validate_python(member["fix"]) for member in printed["members"]}
    verdict = printed["verdict"]
    message = " ".join(filter(None, (verdict[key] for key in ("steps", "refusal", "blind", "advice", "state"))))
    # An unfinished destroy has its own options on the screen. It can have deleted the VMs that the verdict asks for.
    destroy = [option for one in printed["findings"] if one["kind"] == "unfinished_destroy" for option in one["fix"]]
    fix = tuple(dict.fromkeys(FIX.validate_python([*verdict["fix"], *destroy])))
    return Outcome(STATUS, answer.code, message, fix=fix, repairs=repairs)


def ending(world: World, *line: str) -> tuple[int, str]:
    """The exit code of the program, and both of its outputs in their order."""
    update_libvirt(world)
    edges.runs[:] = [Run(world)]
    progress._printed = 0
    with redirect_stderr(io.StringIO()) as output, redirect_stdout(output):
        code = _run_and_print(*parse_arguments(line))
    check_output(output.getvalue())
    return code, output.getvalue()
