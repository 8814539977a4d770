"""Makes a backup immediately, with the same script as the timers on the hosts."""

from collections.abc import Sequence

from etcd_cluster.advice.actions import AGAIN, UP, ByHand, Command
from etcd_cluster.advice.errors import RefusalError, UnreachableError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.findings.missed_changes import outdated_hosts
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.refusals import after_repair
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.backups.program import program_error, run_program
from etcd_cluster.workflows.backups.store import (
    backup_setups,
    is_healthy_voter,
    is_store_read_only,
    observe_with_backups,
)


async def make_backup(
    member: str | None, desired: Desired, hosts: Hosts
) -> tuple[str, Observation]:
    """Make a backup on `member`, or on a healthy one. Return its JSON, and the observation."""
    observation, names = await observe_with_backups(desired, hosts)
    if is_store_read_only(observation):
        text = "set a backup.store that no other cluster uses, and remove backup.read_only"
        raise RefusalError(
            f"{desired.cluster} makes no backups, because backup.read_only is set",
            fix_option(ByHand(task="configure_backups", text=text), UP, AGAIN),
        )
    name = _choose_member(member, names, observation, desired)
    print_progress(f"{name} makes a backup")
    result = await run_program(name, "backup", hosts, "now")
    if result.code:
        raise program_error(f"{name}: the backup failed", result)
    return result.output, observation


def _choose_member(
    typed: str | None, names: Sequence[str], observation: Observation, desired: Desired
) -> str:
    """Return `typed`, or else the first of `names`. Raise an error if it cannot make a backup."""
    if typed is None:
        if is_healthy_voter(observation[names[0]]):
            return names[0]
        problem = "no member has quorum, so the newest writes could be missing in a backup."
        issues = health_issues(observation, desired)
        raise after_repair(problem, issues, *restore_options(observation, desired)).error()
    if typed in observation.why_unreachable:
        raise UnreachableError(typed, observation.why_unreachable[typed])
    missed = outdated_hosts(backup_setups(observation))
    if typed in names and typed not in missed:
        return typed
    problem = (
        "has missed a change, and may use a previous store"
        if typed in missed
        else "makes no backups yet"
    )
    others = [name for name in names if name not in missed][:1]
    raise RefusalError(
        f"the host of {typed} {problem}",
        fix_option(UP, AGAIN),
        *(fix_option(Command(arguments=("backup", name), stack=desired.stack)) for name in others),
    )
