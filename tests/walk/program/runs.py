"""Pulumi's commands with the real program, on the simulated engine, hosts and hypervisors."""

import os
import shutil
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import count
from pathlib import Path
from random import Random
from unittest.mock import patch

from etcd_cluster.stack.deletions import DELETE_VOLUMES, HOSTS_LOST
from etcd_cluster.stack.lock import lock_path
from etcd_cluster.workflows.destroy.last_backup import WAIVER
from tests.helpers.program import PROJECT
from tests.simulated_pulumi.operations import Operation
from tests.simulated_pulumi.providers import KilledError
from tests.simulated_pulumi.stack import KILLED, Result
from tests.walk.hosts import Run
from tests.walk.layout import check_once
from tests.walk.program import advice
from tests.walk.program.cli import started_by_pulumi
from tests.walk.program.company import company_folder
from tests.walk.program.images import write_image
from tests.walk.program.pki import let_time_pass
from tests.walk.program.providers import all_providers
from tests.walk.program.stack_file import SECRET_KEYS, stack_config
from tests.walk.vms import update_hosts
from tests.walk.world import World

OWN_PROGRAM = Path(__file__).with_name("own_program.py")
VALUED = ("--replace", "--target")
# Pulumi can be killed before any operation. Only these count as a change, like a script that changes a host.
CHANGES = {("create", "domain"), *(("delete", kind) for kind in ("domain", "root", "data", "install", "membership"))}
CHANGES |= {("delete", kind) for kind in ("rollout", "bootstrap")}
_process_ids = count(1)  # the commands of one run share notes, which they find by the process of Pulumi


def run_pulumi(run: Run, arguments: Sequence[str], *, is_preview: bool = False, has_cluster: bool = True) -> Result:
    """Run `pulumi up`, `refresh` or `destroy` without its preview, or only the preview. It can raise KilledError."""
    world, configuration, [verb, *_] = run.world, run.world.configuration, arguments
    run.arguments, run.pid = tuple(arguments), next(_process_ids)
    options = _options(arguments, world)
    is_own = configuration.in_program or configuration.has_neighbour
    program = OWN_PROGRAM if is_own else PROJECT / "__main__.py"
    stack = world.stack.pulumi
    stack.config, stack.secret_keys = dict(stack_config(configuration, has_cluster=has_cluster)), SECRET_KEYS
    if verb == "up":
        let_time_pass(world)
    advice.forget()
    with _operators_machine(world), started_by_pulumi(run, is_command=False):
        result = stack.run(
            verb,
            program if verb == "up" or "--run-program" in options else None,
            all_providers(run),
            is_preview=is_preview,
            order=_Scheduler(run),
            killed_after=run.operations,
            replaced=options.get("--replace", ()),
        )
    _follow_operations(world)
    if result.code == KILLED:
        raise KilledError
    for message in result.messages:
        check_once(message.text)
        if message.severity == "WARNING" and not is_preview:
            sys.stderr.write(f"warning: {message.text}\n")
    return result


def _options(arguments: Sequence[str], world: World) -> dict[str, list[str]]:
    """Return the values of each option, from the command line or else from its variable."""
    options: dict[str, list[str]] = {}
    for place, word in enumerate(arguments):
        if word.startswith("--"):
            options.setdefault(word, []).extend(arguments[place + 1 : place + 1 + (word in VALUED)])
    return {option: [value] for option, value in world.option_variables.items()} | options


class _Scheduler:
    """Chooses the next of Pulumi's operations. Those of the tls provider take no time, so they go first."""

    def __init__(self, run: Run) -> None:
        self._run, self._random = run, Random(run.world.hours)  # noqa: S311
        self._last: Operation | None = None

    def __call__(self, operations: Sequence[Operation]) -> Operation:
        if self._last and self._last.name.endswith(("-domain", "-root", "-data", "-address", "-vacate")):
            _follow_operations(self._run.world)
        instant = [one for one in operations if one.name.endswith(("-key", "-request", "-certificate"))]
        self._last = self._random.choice(sorted(instant or operations))
        if (self._last.verb, self._last.name.rpartition("-")[2]) in CHANGES:
            self._run.change()
        self._run.survive()
        return self._last


def _follow_operations(world: World) -> None:
    """Let the hosts follow the hypervisors, and let a member use the host that the state has for it."""
    if world.hypervisors:
        update_hosts(world)
    for name, member in world.stack.members.items() if world.spares else ():
        place = world.find(member.address)
        # After a move to a VM, the state has the previous host too, until the run ends.
        if place in world.spares and not ((place.uri or name in world.uris) and world.machines[name].running):
            world.use(place)


@contextmanager
def _operators_machine(world: World) -> Iterator[None]:
    """Give Pulumi the variables and files that the administrator has set up, but no notes of earlier runs."""
    variables = {
        HOSTS_LOST.variable: "c" * world.is_loss_confirmed,
        DELETE_VOLUMES.variable: "c" * world.is_deletion_confirmed,
        WAIVER: "yes" * world.is_last_backup_waived,
    }
    for option, value in world.option_variables.items():
        variables[f"PULUMI_OPTION{option[1:].replace('-', '_').upper()}"] = value
    shutil.rmtree(lock_path("any").parent, ignore_errors=True)
    if world.configuration.vms:
        write_image(world.configuration.vms)
    with patch.dict(os.environ, {name: value for name, value in variables.items() if value}), company_folder(world):
        yield
