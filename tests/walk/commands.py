"""The commands that an administrator types. The laws are checked after each one."""

import io
import json
import sys
from collections.abc import Mapping
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, field, replace
from unittest.mock import patch

from pydantic import TypeAdapter

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import Fix
from etcd_cluster.cli.main import _run_and_print
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.cli.shared.catalog import load_command
from etcd_cluster.common.command import Answer
from etcd_cluster.local import progress
from tests.helpers.world import KilledError
from tests.walk import edges, laws
from tests.walk.agreement import preview_and_up
from tests.walk.client_hosts import kubeadm_init
from tests.walk.destroy import Destroy
from tests.walk.engine import Up, run_command
from tests.walk.etcd import write
from tests.walk.hosts import Run
from tests.walk.laws import DESTROY
from tests.walk.layout import check_once, check_output
from tests.walk.program.runs import run_pulumi
from tests.walk.program.state import ProgramStack
from tests.walk.recovery_folder import recovery_folder
from tests.walk.stack import file_set
from tests.walk.states import seen_states, state_of
from tests.walk.vm_engine import UpOnVms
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


def command(world: World, *line: str, killed_after: int | None = None) -> Outcome:
    """Runs `pulumi up`, or a command of the product for the stack. It can be killed after a number of changes."""
    before, world.most_quorums = world.copy(), 0
    world.hours += 1
    with recovery_folder(world, is_read_only=world.is_project_read_only and line == DESTROY):
        outcome = _outcome(Run(world, killed_after), line)
    if line[0] == "pulumi":
        world.shifts = ()
    ending = f"killed after {killed_after} changes" if outcome.code == KILLED else f"exit code {outcome.code}"
    error = f": {outcome.message}" if outcome.code and outcome.message else ""
    world.history.append(f"$ {' '.join(line)} -> {ending}{error}")
    if line[:2] == UP:
        _note_switches(before, world)
    laws.check(before, world, outcome)
    check_output(outcome.progress)
    if line[0] == "restore" and not before.is_restoring:
        world.restore_source = laws.source_of(line) or "latest"
    if line[:2] == UP and not outcome.code:
        kubeadm_init(world)
    write(world)
    seen_states.add(state_of(world))
    return outcome


def _note_switches(before: World, after: World) -> None:
    """Tell the truth about staging which file sets this run has activated, unless the run has finished with them."""
    changed = [one.current for name, one in after.machines.items() if one.current != before.machines[name].current]
    wanted = file_set(after.configuration, after.stack, after.stack.begun)
    after.stack.staging.note_switches([one for one in changed if one], wanted)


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
    if line[0] == "pulumi" and isinstance(run.world.stack, ProgramStack):
        run_pulumi(run, *line[1:])
        return Outcome(line, 0)
    if line == DESTROY:
        run.verb = run.world.deleting_verb
        Destroy(run).delete_all()
        return Outcome(line, 0)
    if line[:2] != UP:
        return _typed(line)
    up = UpOnVms(run) if run.world.configuration.vms else Up(run)
    if "--skip-preview" in line:
        up.update()
    else:
        preview_and_up(up)
    run.world.previous = run.world.configuration
    return Outcome(line, 0)


def _typed(line: Line) -> Outcome:
    stack = ("--stack", "s") if load_command(line[0]).stack_option else ()
    try:
        with patch.object(sys, "stdin", io.StringIO()):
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
    return Outcome(STATUS, answer.code, message, fix=FIX.validate_python(verdict["fix"]), repairs=repairs)


def ending(world: World, *line: str) -> tuple[int, str]:
    """The exit code of the program, and both of its outputs in their order."""
    edges.runs[:] = [Run(world)]
    progress._printed = 0
    with redirect_stderr(io.StringIO()) as output, redirect_stdout(output):
        code = _run_and_print(*parse_arguments(line))
    check_output(output.getvalue())
    return code, output.getvalue()
