"""`backups` lists the backups in the store. `backup` and `drill` do now what the timers of the hosts do."""

import json
from collections.abc import Sequence
from datetime import datetime

from pydantic import TypeAdapter, ValidationError

from etcd_cluster.operations.commands import backup_program
from etcd_cluster.operations.commands.arguments import Answer, Arguments
from etcd_cluster.operations.commands.table import drawn
from etcd_cluster.operations.errors import OperationError, RefusalError, ScriptError, UnreachableError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.backups import SHORT, Backup, Drill
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Host, Observation
from etcd_cluster.operations.state.units import duration, size

COLUMNS = ("backup", "age", "time (UTC)", "size", "revision", "member", "etcd", "last drill")
LIST: TypeAdapter[list[Backup]] = TypeAdapter(list[Backup])


async def answer(asked: Arguments, desired: Desired, hosts: Hosts) -> Answer:
    """The output and exit code of one of these commands."""
    seen = await observe(desired, hosts)
    names = installed(seen)
    if not names:
        raise _none_installed(desired.cluster, seen)
    if asked.command == "backups":
        return _list(asked, desired.cluster, await stored(names, hosts), seen)
    if asked.command == "drill":
        return await _drill(asked, names[0], hosts)
    return await _backup(asked, desired.cluster, _member(asked.member, names, seen), seen, hosts)


def installed(seen: Observation) -> list[str]:
    """The reachable members whose hosts make backups: first healthy followers, then the leader, then the others."""
    hosts = [host for host in seen.hosts if host.backups]
    hosts.sort(key=lambda host: (not _is_healthy(host), is_corrupt(host), host.leads, host.name))
    return [host.name for host in hosts]


def is_corrupt(host: Host) -> bool:
    """Whether etcd reports the alarm CORRUPT for this member. The alarm has the ID in decimal."""
    if host.status is None:
        return False
    blame = [f"memberID:{int(host.status.member_id, 16)}", "alarm:CORRUPT"]
    return any(error.split() == blame for error in host.status.errors)


def _is_healthy(host: Host) -> bool:
    return host.status is not None and host.entries is not None and not host.status.learner


def _none_installed(cluster: str, seen: Observation) -> OperationError:
    if not seen.hosts:
        return OperationError(f"no host of {cluster} can be reached: {seen.unreachable_text}")
    unread = f" These hosts are unreachable: {seen.unreachable_text}" if seen.unreachable else ""
    return RefusalError(
        f"{cluster} has no backups: set etcd-cluster:backup in the configuration, then run 'pulumi up'.{unread}"
    )


def _member(asked: str | None, names: Sequence[str], seen: Observation) -> str:
    """The member that makes the backup; RefusalError if there is none."""
    if asked is None:
        if _is_healthy(seen[names[0]]):
            return names[0]
        raise RefusalError(
            "no member has quorum, so the newest writes could be missing in a backup. docs/recovery.md shows how to "
            "get the cluster back"
        )
    if asked in seen.why_unreachable:
        raise UnreachableError(asked, seen.why_unreachable[asked])
    if asked not in names:
        raise RefusalError(
            f"the host of {asked} makes no backups yet. Run 'pulumi up', or name one of {', '.join(names)}"
        )
    return asked


async def stored(names: Sequence[str], hosts: Hosts, login: str = "") -> list[Backup]:
    """All backups in the store, the one made last first, from the first host that can read it."""
    problems = []
    for name in names:
        try:
            done = await backup_program.run(name, "list", hosts, login=login)
            if done.code == 0:
                return _last_made_first(LIST.validate_json(done.output))
            problem = f"{name}: {done.cause}"
        except (UnreachableError, ScriptError, ValidationError) as error:
            problem = str(error) if isinstance(error, OperationError) else f"{name}: bin/list printed no valid list"
        say(problem)
        problems.append(problem)
    raise OperationError("\n".join(["no host can read the list of backups:", *problems]))


def _last_made_first(backups: list[Backup]) -> list[Backup]:
    """Hosts with the scripts of version 0.2.0 print no order, and list the backups by revision."""
    if all(backup.order for backup in backups):
        return backups
    return sorted(backups, key=lambda backup: backup.rank, reverse=True)


async def _backup(asked: Arguments, cluster: str, name: str, seen: Observation, hosts: Hosts) -> Answer:
    say(f"{name} makes a backup")
    done = await backup_program.run(name, "backup", hosts, "now")
    if done.code:
        raise OperationError(f"{name}: the backup failed: {done.cause}")
    if asked.json:
        return Answer(done.output)
    return Answer(drawn(f"new backup of {cluster}:", COLUMNS, [_row(Backup.model_validate_json(done.output), seen)]))


async def _drill(asked: Arguments, name: str, hosts: Hosts) -> Answer:
    say(f"{name} restores a backup in a sandbox")
    done = await backup_program.run(name, "drill", hosts, asked.backup)
    try:
        drill = Drill.model_validate_json(done.output)
    except ValidationError:
        raise OperationError(f"{name}: no backup was tested: {done.cause}") from None
    if asked.json:
        return Answer(done.output, done.code)
    took = f" after {duration(drill.seconds)}" if drill.seconds else ""
    reason = f": {drill.reason}" if drill.reason else ""
    backup = f" of backup {drill.id[:SHORT]}" if drill.id else ""
    return Answer(f"the drill{backup} on {name} {drill.ended}{took}{reason}", done.code)


def _list(asked: Arguments, cluster: str, stored: list[Backup], seen: Observation) -> Answer:
    if asked.json:
        drills = [_last_drill(backup, seen) for backup in stored]
        full = [
            backup.model_dump(mode="json") | {"drill": drill.model_dump(mode="json") if drill else None}
            for backup, drill in zip(stored, drills, strict=True)
        ]
        return Answer(json.dumps(full, indent=2))
    title = f"backups of {cluster}:" if stored else f"{cluster} has no backup yet. The command 'backup' makes one"
    warnings = seen.backups.warnings if seen.backups else ()
    return Answer(drawn(title, COLUMNS, [_row(backup, seen) for backup in stored], warnings))


def _row(backup: Backup, seen: Observation) -> tuple[str, ...]:
    drill = _last_drill(backup, seen)
    return (
        backup.id[:SHORT],
        _age(backup.time, seen),
        f"{backup.time:%Y-%m-%d %H:%M}",
        size(backup.size),
        str(backup.revision),
        backup.member,
        backup.version,
        f"{drill.ended} {_age(drill.time, seen)} ago" if drill else "-",
    )


def _last_drill(backup: Backup, seen: Observation) -> Drill | None:
    """The last drill of this backup on any host. A host reports only its last drill."""
    drills = [host.backups.drill for host in seen.hosts if host.backups and host.backups.drill]
    return max((one for one in drills if one.id[:SHORT] == backup.id[:SHORT]), key=lambda one: one.time, default=None)


def _age(time: datetime, seen: Observation) -> str:
    return duration(max(0, seen.clock - time.timestamp()))
