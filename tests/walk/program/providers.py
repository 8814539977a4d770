"""What the resources of the real program do in a walk. Their commands are the real ones."""

import contextvars
import io
import os
import shlex
import sys
from collections.abc import Callable
from functools import cache, partial
from unittest.mock import patch

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.common.command import Answer
from etcd_cluster.stack.previous_output import PREVIOUS
from etcd_cluster.state.desired import DesiredMember
from tests.simulated_libvirt.providers import libvirt_providers
from tests.simulated_pulumi.providers import Call, Command, OperationFailedError, Printed, Provider, WaitingError
from tests.walk.configuration import member_at
from tests.walk.etcd import settle
from tests.walk.hosts import Connections, Run
from tests.walk.program.cli import started_by_pulumi
from tests.walk.program.installation import install
from tests.walk.program.pki import tls_providers
from tests.walk.scripts import NOT_WRITABLE
from tests.walk.vms import Members

_parsed = cache(parse_arguments)


def run_command(*argv: str, stdin: str = "") -> Answer:
    command, options = _parsed(argv)
    with patch.object(sys, "stdin", io.StringIO(stdin)):
        return command.action(options, stdin)


def all_providers(run: Run) -> dict[str, Provider]:
    return {
        "command:local:Command": Command(partial(_as_process, _run_locally, run)),
        "command:remote:Command": Command(partial(_as_process, _run_on_host, run)),
        **tls_providers(run.world),
        **libvirt_providers(run.world.hypervisors, Members(run.world)),
    }


def _as_process(start: Callable[[Run, Call], str], run: Run, call: Call) -> Printed:
    """Run the command of a resource.

    A real one would wait while other operations continue. This one is repeated after them, if it has only waited.
    """
    program, *arguments = shlex.split(call.line)
    if program in {"true", "echo"}:
        return Printed(" ".join(arguments))
    run.start_process()
    began, changes = run.now, run.made_changes
    try:
        return Printed(contextvars.Context().run(start, run, call))
    except OperationError as error:
        has_only_waited = run.now > began and run.made_changes == changes
        is_waiting = has_only_waited or (isinstance(error, RefusalError) and error.retryable)
        raise (WaitingError if is_waiting else OperationFailedError)(str(error)) from error


def _run_locally(run: Run, call: Call) -> str:
    words = shlex.split(call.line)
    arguments = words[words.index("etcd-cluster") + 1 :]
    with started_by_pulumi(run), patch.dict(os.environ, {PREVIOUS: "", **call.environment}):
        printed = run_command(*arguments, stdin=call.stdin).text
    if arguments[0] not in {"preflight", "vm-address"}:
        run.change()  # Pulumi can be killed before its state has the result
    return printed


def _run_on_host(run: Run, call: Call) -> str:
    """Run `install`. The hosts download their releases."""
    address, host_key = (call.inputs["connection"][key] for key in ("host", "hostKey"))
    login, name = {"address": address, "user": "root", "host_key": host_key}, member_at(address)
    hosts = Connections(run, [DesiredMember(name=name, address=address, host=login, host_identity="")])
    if error := hosts.obstacle(name):
        raise OperationError(str(error))
    world, _, machine = hosts.host(name)
    if machine.read_only:
        raise OperationError(f"{name}: the script 'install' failed: {NOT_WRITABLE}")
    run.change()
    install(machine, call.stdin, world.count())
    settle(world)
    return ""
