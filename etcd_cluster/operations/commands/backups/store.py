"""`backups` lists the backups in the store. `backup` and `drill` do now what the timers of the hosts do."""

import json
from collections.abc import Mapping, Sequence
from datetime import datetime

from pydantic import TypeAdapter, ValidationError

from etcd_cluster.operations.commands.backups import program
from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.commands.status.table import draw_table
from etcd_cluster.operations.errors import (
    OperationError,
    RefusalError,
    ScriptError,
    UnreachableError,
)
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.plan.lost_quorum import restore_ways
from etcd_cluster.operations.plan.refusals import after_repair
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.backups import SHORT_ID_LENGTH, Backup, Drill, reason_kind
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, UP, ByHand, Command, way
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.names import group_by_text
from etcd_cluster.operations.state.observed import Observation, ObservedHost
from etcd_cluster.operations.state.store_causes import split_advice
from etcd_cluster.operations.state.units import duration_text, size_text
from etcd_cluster.operations.state.unreachable import bring_back_way

COLUMNS = ("backup", "age", "time (UTC)", "size", "revision", "member", "etcd", "last drill")
LIST: TypeAdapter[list[Backup]] = TypeAdapter(list[Backup])


async def answer(asked: Arguments, desired: Desired, hosts: Hosts) -> Answer:
    """The output and exit code of one of these commands."""
    seen = await observe(desired, hosts)
    names = members_with_backups(seen)
    if not names:
        raise _none_installed(desired, seen)
    if asked.command == "backups":
        return _list(asked, desired.cluster, await stored_backups(names, hosts), seen)
    if asked.command == "drill":
        return await _drill(asked, names[0], hosts)
    return await _backup(
        asked, desired.cluster, _member(asked.member, names, seen, desired), seen, hosts
    )


def members_with_backups(seen: Observation) -> list[str]:
    """The reachable members whose hosts make backups: first healthy followers, then the leader, then the others."""
    hosts = [host for host in seen.hosts if host.backups]
    hosts.sort(
        key=lambda host: (not _is_healthy(host), is_corrupt(host), host.is_leader, host.name)
    )
    return [host.name for host in hosts]


def is_corrupt(host: ObservedHost) -> bool:
    """Whether etcd reports the alarm CORRUPT for this member. The alarm has the ID in decimal."""
    if host.status is None:
        return False
    blame = [f"memberID:{int(host.status.member_id, 16)}", "alarm:CORRUPT"]
    return any(error.split() == blame for error in host.status.errors)


def _is_healthy(host: ObservedHost) -> bool:
    return host.status is not None and host.entries is not None and not host.status.learner


def _none_installed(desired: Desired, seen: Observation) -> OperationError:
    if not seen.hosts:
        problem = f"no host of {desired.cluster} can be reached: {seen.unreachable_text}"
        return OperationError(problem, bring_back_way(seen, desired))
    configure = ByHand(
        task="configure_backups", words="set etcd-cluster:backup in the configuration"
    )
    if not seen.unreachable:
        return RefusalError(f"{desired.cluster} has no backups", way(configure, UP))
    return RefusalError(
        f"no reachable host of {desired.cluster} makes backups. These hosts are unreachable: {seen.unreachable_text}",
        way(configure, UP, when="backups are not configured"),
        bring_back_way(seen, desired),
    )


def _member(asked: str | None, names: Sequence[str], seen: Observation, desired: Desired) -> str:
    """The member that makes the backup; RefusalError if there is none."""
    if asked is None:
        if _is_healthy(seen[names[0]]):
            return names[0]
        problem = "no member has quorum, so the newest writes could be missing in a backup."
        raise after_repair(
            problem, health_issues(seen, desired), *restore_ways(seen, desired)
        ).error()
    if asked in seen.why_unreachable:
        raise UnreachableError(asked, seen.why_unreachable[asked])
    if asked not in names:
        other = Command(arguments=("backup", names[0]), stack=desired.stack)
        raise RefusalError(
            f"the host of {asked} makes no backups yet",
            way(UP, AGAIN),
            way(other, when="another member can make it"),
        )
    return asked


def _failure(heading: str, report: str) -> OperationError:
    """The error for what a program on a host has reported."""
    problem, fix = split_advice(report)
    return OperationError(f"{heading}: {problem}", *fix)


async def stored_backups(names: Sequence[str], hosts: Hosts, login: str = "") -> list[Backup]:
    """All backups in the store, the one made last first, from the first host that can read it."""
    problems: dict[str, str] = {}
    for name in names:
        try:
            done = await program.run_program(name, "list", hosts, login=login)
            if done.code == 0:
                backups = _last_made_first(LIST.validate_json(done.output))
                for line in _each_once(problems):
                    print_progress(line)
                return backups
            problems[name] = done.cause
        except (UnreachableError, ScriptError) as error:
            problems[name] = str(error).removeprefix(f"{name}: ")
        except ValidationError:
            problems[name] = "bin/list printed no valid list"
    reports = [split_advice(line) for line in _each_once(problems)]
    lines = "".join(f"{problem}\n" for problem, _ in reports)
    ways = dict.fromkeys(one for _, fix in reports for one in fix)
    raise OperationError(f"no host can read the list of backups:\n{lines}", *ways)


def _each_once(problems: Mapping[str, str]) -> list[str]:
    """One line for each cause, with the members that have it."""
    texts = {reason_kind(text): text for text in problems.values()}
    return group_by_text((name, texts[reason_kind(text)]) for name, text in problems.items())


def _last_made_first(backups: list[Backup]) -> list[Backup]:
    """Hosts with the scripts of version 0.2.0 print no order, and list the backups by revision."""
    if all(backup.order for backup in backups):
        return backups
    return sorted(backups, key=lambda backup: backup.rank, reverse=True)


async def _backup(
    asked: Arguments, cluster: str, name: str, seen: Observation, hosts: Hosts
) -> Answer:
    print_progress(f"{name} makes a backup")
    done = await program.run_program(name, "backup", hosts, "now")
    if done.code:
        raise _failure(f"{name}: the backup failed", done.cause)
    if asked.json:
        return Answer(done.output)
    return Answer(
        draw_table(
            f"new backup of {cluster}:",
            COLUMNS,
            [_row(Backup.model_validate_json(done.output), seen)],
        )
    )


async def _drill(asked: Arguments, name: str, hosts: Hosts) -> Answer:
    print_progress(f"{name} restores a backup in a sandbox")
    done = await program.run_program(name, "drill", hosts, asked.backup)
    try:
        drill = Drill.model_validate_json(done.output)
    except ValidationError:
        raise _failure(f"{name}: no backup was tested", done.cause) from None
    if asked.json:
        return Answer(done.output, done.code)
    took = f" after {duration_text(drill.seconds)}" if drill.seconds else ""
    reason = f": {drill.reason}" if drill.reason else ""
    backup = f" of backup {drill.id[:SHORT_ID_LENGTH]}" if drill.id else ""
    return Answer(f"the drill{backup} on {name} {drill.ended}{took}{reason}", done.code)


def _list(asked: Arguments, cluster: str, stored: list[Backup], seen: Observation) -> Answer:
    if asked.json:
        drills = [_last_drill(backup, seen) for backup in stored]
        full = [
            backup.model_dump(mode="json")
            | {"drill": drill.model_dump(mode="json") if drill else None}
            for backup, drill in zip(stored, drills, strict=True)
        ]
        return Answer(json.dumps(full, indent=2))
    title = (
        f"backups of {cluster}:"
        if stored
        else f"{cluster} has no backup yet. The command 'backup' makes one"
    )
    warnings = seen.backups.warnings if seen.backups else ()
    return Answer(draw_table(title, COLUMNS, [_row(backup, seen) for backup in stored], warnings))


def _row(backup: Backup, seen: Observation) -> tuple[str, ...]:
    drill = _last_drill(backup, seen)
    return (
        backup.id[:SHORT_ID_LENGTH],
        _age(backup.time, seen),
        f"{backup.time:%Y-%m-%d %H:%M}",
        size_text(backup.size),
        str(backup.revision),
        backup.member,
        backup.version,
        f"{drill.ended} {_age(drill.time, seen)} ago" if drill else "-",
    )


def _last_drill(backup: Backup, seen: Observation) -> Drill | None:
    """The last drill of this backup on any host. A host reports only its last drill."""
    drills = [host.backups.drill for host in seen.hosts if host.backups and host.backups.drill]
    return max(
        (one for one in drills if one.id[:SHORT_ID_LENGTH] == backup.id[:SHORT_ID_LENGTH]),
        key=lambda one: one.time,
        default=None,
    )


def _age(time: datetime, seen: Observation) -> str:
    return duration_text(max(0, seen.clock - time.timestamp()))
