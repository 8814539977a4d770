"""Finds the members that can access the backup store, and lists the backups in it."""

from collections.abc import Mapping, Sequence

from pydantic import ValidationError

from etcd_cluster.advice.actions import UP, ByHand
from etcd_cluster.advice.errors import OperationError, RefusalError, ScriptError, UnreachableError
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.plan.findings.missed_changes import outdated_hosts
from etcd_cluster.plan.questions import hosts_of_other_stacks
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.backups.reports import BACKUP_LIST, Backup, lines_by_cause
from etcd_cluster.state.backups.store_causes import split_advice
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.inspection import HostSetup
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.unreachable import bring_back_option
from etcd_cluster.workflows.backups.program import run_program


def members_with_backups(observation: Observation) -> list[str]:
    """Return the reachable members that make backups, with healthy followers before the leader.

    A host that has missed a `pulumi up` follows the others, because it may have a previous store.
    """
    setups = backup_setups(observation)
    current = setups.keys() - outdated_hosts(setups)

    def rank(host: ObservedHost) -> tuple[bool, bool, bool, bool, str]:
        has_missed = host.name not in current
        return not is_healthy_voter(host), is_corrupt(host), has_missed, host.is_leader, host.name

    return [host.name for host in sorted(observation.hosts, key=rank) if host.backups]


def backup_setups(observation: Observation) -> dict[str, HostSetup]:
    """Return what the last `install` has set up on each host that makes backups and reports it."""
    reports = {host.name: host.backups for host in observation.hosts}
    return {name: one.setup for name, one in reports.items() if one and one.setup}


async def observe_with_backups(desired: Desired, hosts: Hosts) -> tuple[Observation, list[str]]:
    """Return an observation and the members that make backups. Raise OperationError if none do."""
    observation = _without_foreign_backups(await observe(desired, hosts), desired)
    names = members_with_backups(observation)
    if not names:
        raise _no_backups_error(desired, observation)
    return observation, names


def _without_foreign_backups(observation: Observation, desired: Desired) -> Observation:
    """Return a copy in which the hosts of another stack report no backups.

    Their scripts back up another cluster. If no host has a member of this stack, nothing is
    removed: the hosts may have the cluster of a lost stack, which this one is to replace.
    """
    foreign = hosts_of_other_stacks(observation, desired)
    if not observation.identities.keys() - set(foreign):
        return observation
    return observation.with_hosts(*(copy_with(observation[name], backups=None) for name in foreign))


def is_store_read_only(observation: Observation) -> bool:
    """Return whether `backup.read_only` is set on any reachable host."""
    return any(host.backups and host.backups.read_only for host in observation.hosts)


def is_corrupt(host: ObservedHost) -> bool:
    """Return whether etcd reports a CORRUPT alarm for this member. Alarms use the decimal ID."""
    if host.status is None:
        return False
    alarm = [f"memberID:{int(host.status.member_id, 16)}", "alarm:CORRUPT"]
    return any(error.split() == alarm for error in host.status.errors)


def is_healthy_voter(host: ObservedHost) -> bool:
    """Return whether the member is a voter with quorum, and therefore has the latest writes."""
    return host.status is not None and host.has_quorum and not host.status.learner


def _no_backups_error(desired: Desired, observation: Observation) -> OperationError:
    if not observation.hosts:
        problem = f"no host of {desired.cluster} can be reached: {observation.unreachable_text}"
        return OperationError(problem, bring_back_option(observation, desired))
    configure = ByHand(
        task="configure_backups", text="set etcd-cluster:backup in the configuration"
    )
    if not observation.unreachable:
        return RefusalError(f"{desired.cluster} has no backups", fix_option(configure, UP))
    return RefusalError(
        f"no reachable host of {desired.cluster} makes backups. "
        f"These hosts are unreachable: {observation.unreachable_text}",
        fix_option(configure, UP, when="backups are not configured"),
        bring_back_option(observation, desired),
    )


async def stored_backups(names: Sequence[str], hosts: Hosts, login: str = "") -> list[Backup]:
    """Return all backups, newest first, from the first host in `names` that can read the store.

    Raise OperationError if none can. If set, `login` replaces the hosts' store credentials.
    """
    problems: dict[str, str] = {}
    for name in names:
        try:
            result = await run_program(name, "list", hosts, login=login)
            if result.code == 0:
                backups = _last_made_first(BACKUP_LIST.validate_json(result.output))
                for line in lines_by_cause(problems):
                    print_progress(line)
                return backups
            problems[name] = result.cause
        except (UnreachableError, ScriptError) as error:
            problems[name] = error.detail
        except ValidationError:
            problems[name] = "bin/list printed no valid list"
    raise _unreadable_store_error(problems)


def _unreadable_store_error(problems: Mapping[str, str]) -> OperationError:
    text = "no host can read the list of backups:\n"
    fix_options: list[FixOption] = []
    for line in lines_by_cause(problems):
        problem, fix = split_advice(line)
        text += f"{problem}\n"
        fix_options += fix
    return OperationError(text, *dict.fromkeys(fix_options))


def _last_made_first(backups: list[Backup]) -> list[Backup]:
    """Return the backups, most recent first. Release 0.2.0 lists them by revision instead."""
    if all(backup.order for backup in backups):
        return backups
    return sorted(backups, key=lambda backup: backup.rank, reverse=True)
