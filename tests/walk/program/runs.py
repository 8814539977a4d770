"""Pulumi's commands with the real program, on the simulated engine and hosts. A refresh has --run-program."""

import contextvars
import json
import os
import shlex
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import count
from random import Random
from subprocess import CompletedProcess
from unittest.mock import patch

import pytest

from etcd_cluster.advice import fixes
from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.advice.problems import REFUSED
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.messages import RefusedRunError
from etcd_cluster.stack import current_config
from etcd_cluster.stack.current_config import read_valid_spec, read_without_secrets
from etcd_cluster.stack.export import parse_desired
from etcd_cluster.stack.previous_output import PREVIOUS
from etcd_cluster.state.desired import DesiredMember
from tests.helpers import world as model
from tests.helpers.program import PROJECT
from tests.helpers.wrapping import one_line
from tests.simulated_pulumi.providers import Call, Command, KilledError, OperationFailedError, Printed, WaitingError
from tests.simulated_pulumi.stack import KILLED, Result
from tests.simulated_pulumi.tls import tls_providers
from tests.walk import edges
from tests.walk.engine import operation
from tests.walk.hosts import Connections, Run
from tests.walk.program.configuration import stack_file
from tests.walk.program.installation import install
from tests.walk.program.state import ProgramStack
from tests.walk.scripts import NOT_WRITABLE
from tests.walk.stack import NAMES, Declared, address, key_number, target

SECRET = "etcd-cluster:ssh"
_start_times = count(1)  # the commands of one run share notes, which they find by the start of Pulumi
_printed_fixes: dict[str, fixes.Fix] = {}  # Pulumi gets only their text


@contextmanager
def real_program() -> Iterator[None]:
    """Within `edges.simulated`, let commands read the whole stack file, and the program reach the simulated hosts."""
    fix_text = fixes.fix_text

    def remember(fix: fixes.Fix) -> str:
        _printed_fixes[one_line(text := fix_text(fix))] = tuple(fix)
        return text

    with pytest.MonkeyPatch.context() as changes:
        changes.delenv("SSH_AUTH_SOCK", raising=False)
        changes.setattr(fixes, "fix_text", remember)
        changes.setattr(messages, "RefusedRunError", RefusedRunError)
        changes.setattr("etcd_cluster.ssh.connections.Connections", edges.connections)
        changes.setattr(current_config, "read_without_secrets", read_without_secrets)
        changes.setattr(current_config, "read_valid_spec", read_valid_spec)
        changes.setattr(current_config, "run_pulumi", _pulumi_config)
        yield


def _config(run: Run) -> dict[str, str]:
    values = stack_file(run.world.configuration).items()
    return {f"etcd-cluster:{key}": one if isinstance(one, str) else json.dumps(one) for key, one in values}


def _pulumi_config(*arguments: str, **_: object) -> CompletedProcess[str]:
    """Answer `pulumi config --json`."""
    entries = {key: {"value": text, "secret": key == SECRET} for key, text in _config(edges.runs[-1]).items()}
    if "--show-secrets" not in arguments:
        del entries[SECRET]["value"]
    return CompletedProcess(arguments, 0, json.dumps(entries), "")


def run_pulumi(run: Run, verb: str, *options: str) -> None:
    """Run the command, after its preview. Raise OperationError if it fails."""
    world, run.verb, run.started_at = run.world, verb, next(_start_times)
    world.stack.pulumi.config, world.stack.pulumi.secret_keys = _config(run), (SECRET,)
    if verb == "destroy":
        _destroy(run)
        return
    if verb == "refresh":
        _run(run)
        return
    if "--skip-preview" not in options:
        _run(run, is_preview=True)
    _run(run)
    world.stack.applied = world.previous = world.configuration
    world.is_destroy_wanted = False


def _destroy(run: Run) -> None:
    world = run.world
    world.is_destroy_wanted = True
    with edges.with_confirmations(world):
        _run(run)
    world.stack, world.previous, world.is_destroyed = ProgramStack(world.stack.number + 1), None, True


def _run(run: Run, *, is_preview: bool = False) -> None:
    providers = tls_providers() | {
        "command:local:Command": Command(partial(_as_process, _run_locally, run)),
        "command:remote:Command": Command(partial(_as_process, _run_on_host, run)),
    }
    program = PROJECT / "__main__.py" if run.verb != "destroy" else None
    order = Random(run.world.hours).choice  # noqa: S311
    edges.previews.clear()
    _printed_fixes.clear()
    with edges.started_by_pulumi(is_command=False):
        result = run.world.stack.pulumi.run(run.verb, program, providers, is_preview=is_preview, order=order)
    if result.code == KILLED:
        raise model.KilledError
    if not is_preview:
        sys.stderr.writelines(f"warning: {one.text}\n" for one in result.messages if one.severity == "WARNING")
    if result.code:
        raise _first_error(result)


def _first_error(result: Result) -> OperationError:
    """Return the first error that the user reads, with the actions of its fix."""
    if isinstance(cause := result.errors[0].__cause__, OperationError):
        return cause
    text = next((one.text for one in result.messages if one.severity == "ERROR"), str(result.errors[0]))
    line = one_line(text)
    if edges.previews and one_line(edges.previews[-1].problem) in line:
        return edges.previews[-1]  # it also has the fixes of the members
    fix = _printed_fixes.get(max((printed for printed in _printed_fixes if printed in line), key=len, default=""), ())
    problem = text.partition("\n\nTo fix this")[0]
    return (RefusalError if one_line(REFUSED) in line else OperationError)(problem, *fix)


def _as_process(start: Callable[[Run, Call], str], run: Run, call: Call) -> Printed:
    """Run the command of a resource. Pulumi can be killed in it, and after it, before the state has its result."""
    program, *arguments = shlex.split(call.line)
    if program in {"true", "echo"}:
        return Printed(" ".join(arguments))
    try:
        printed = contextvars.Context().run(start, run, call)
        run.change()
    except model.KilledError:
        raise KilledError from None
    except OperationError as error:
        is_waiting = isinstance(error, RefusalError) and error.retryable
        raise (WaitingError if is_waiting else OperationFailedError)(str(error)) from error
    return Printed(printed)


def _run_locally(run: Run, call: Call) -> str:
    words = shlex.split(call.line)
    arguments = words[words.index("etcd-cluster") + 1 :]
    if arguments[0] == "join":
        run.world.stack.prefix = parse_desired(call.stdin).token_prefix
    with patch.dict(os.environ, call.environment):
        return operation(*arguments, stdin=call.stdin, previous=call.environment.get(PREVIOUS, ""))


def _run_on_host(run: Run, call: Call) -> str:
    connection = call.inputs["connection"]
    name = next(name for name in NAMES if address(name) == connection["host"])
    run.start_process()
    member = DesiredMember.model_validate(target(Declared(name, key_number(name, connection["hostKey"]))))
    if error := Connections(run, [member]).obstacle(name):
        raise OperationError(str(error))
    if run.world.machines[name].read_only:
        raise OperationError(f"{name}: install failed on the host: {NOT_WRITABLE}")
    install(run.world, name, call.stdin)
    return ""
