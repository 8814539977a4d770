"""Lists the backups in the backup store. This takes a second or more, so only `status` does it."""

from pydantic import ValidationError

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.errors import ScriptError, UnreachableError
from etcd_cluster.operations.invocation import PROGRAM
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.backups.reports import BACKUP_LIST
from etcd_cluster.operations.state.backups.store import ObservedStore
from etcd_cluster.operations.state.backups.store_causes import cause_named_in
from etcd_cluster.operations.state.observed import Observation

SECONDS = 20  # for one host
MARGIN = 5  # extra seconds for SSH: a process that hangs on a lost mount cannot be killed
NEXT_HOST_WITHIN = 5  # seconds: after a slower failure, no other host is tried
TIMED_OUT = (124, 137)  # the exit codes of `timeout`


async def with_store(observation: Observation, hosts: Hosts) -> Observation:
    """Add the list of backups in the backup store, or the errors reading it, to the observation."""
    with_backups = [host for host in observation.hosts if host.backups]
    script = Script("open_store", {"SECONDS_EACH": str(SECONDS)})
    began = hosts.clock()
    backups = None
    problems = {}
    for host in sorted(with_backups, key=lambda host: host.is_leader):
        try:
            printed = await hosts.run(host.name, script, SECONDS + MARGIN)
            backups = tuple(BACKUP_LIST.validate_json(printed))
        except ScriptError as error:
            problems[host.name] = _script_problem(error)
        except UnreachableError as error:
            problems[host.name] = _not_checked(error.reason)
        except ValidationError:
            problems[host.name] = _not_checked("bin/list printed no valid list")
        if backups is not None or hosts.clock() - began > NEXT_HOST_WITHIN:
            break
    return copy_with(
        observation, store=ObservedStore(backups=backups, problems=dict(sorted(problems.items())))
    )


def _script_problem(error: ScriptError) -> str:
    if error.code in TIMED_OUT:
        return _not_checked(f"no list of backups within {SECONDS} s")
    return error.reason if cause_named_in(error.reason) else _not_checked(error.reason)


def _not_checked(reason: str) -> str:
    return f"the store was not checked: {reason}. '{PROGRAM} backups' waits longer"
