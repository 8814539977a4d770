"""Lists the backups in the backup store. This takes a second or more, so only `status` does it."""

import asyncio

from pydantic import ValidationError

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import PROGRAM
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.backups.doubts import is_in_doubt, store_warnings
from etcd_cluster.state.backups.reports import BACKUP_LIST, Backup
from etcd_cluster.state.backups.store import ObservedStore
from etcd_cluster.state.backups.store_causes import cause_named_in
from etcd_cluster.state.observed import Observation

SECONDS = 20  # for one host
MARGIN = 5  # extra seconds for SSH: a process that hangs on a lost mount cannot be killed
NEXT_HOST_WITHIN = 5  # seconds: after a slower failure, no other host is tried
TIMED_OUT = (124, 137)  # the exit codes of `timeout`


async def with_store(observation: Observation, hosts: Hosts) -> Observation:
    """Add the list of backups in the backup store, or the errors reading it, to the observation.

    Normally, one host reads the list. If some hosts may have lost access to the store, each of them
    reads it, so that their errors are reported.
    """
    with_backups = [host for host in observation.hosts if host.backups]
    waiting = [host.name for host in sorted(with_backups, key=lambda host: host.is_leader)]
    names = [name for name in waiting if is_in_doubt(observation, name)] or waiting[:1]
    began = hosts.clock()
    backups = None
    problems = store_warnings(observation)
    while names:
        answers = await asyncio.gather(*(_list_backups(name, hosts) for name in names))
        for name, answer in zip(names, answers, strict=True):
            waiting.remove(name)
            if isinstance(answer, str):
                problems[name] = answer
            else:
                backups = answer
        is_done = backups is not None or hosts.clock() - began > NEXT_HOST_WITHIN
        names = [] if is_done else waiting[:1]
    return copy_with(
        observation, store=ObservedStore(backups=backups, problems=dict(sorted(problems.items())))
    )


async def _list_backups(name: str, hosts: Hosts) -> tuple[Backup, ...] | str:
    """Return the backups that this member's host finds in the store, or why it cannot read them."""
    script = Script("open_store", {"SECONDS_EACH": str(SECONDS)})
    try:
        return tuple(BACKUP_LIST.validate_json(await hosts.run(name, script, SECONDS + MARGIN)))
    except ScriptError as error:
        return _script_problem(error)
    except UnreachableError as error:
        return _not_checked(error.reason)
    except ValidationError:
        return _not_checked("bin/list printed no valid list")


def _script_problem(error: ScriptError) -> str:
    if error.code in TIMED_OUT:
        return _not_checked(f"no list of backups within {SECONDS} s")
    return error.reason if cause_named_in(error.reason) else _not_checked(error.reason)


def _not_checked(reason: str) -> str:
    return f"the store was not checked: {reason}. '{PROGRAM} backups' waits longer"
