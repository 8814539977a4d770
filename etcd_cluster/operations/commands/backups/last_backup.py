"""`last-backup`: saves the data of the cluster before `pulumi destroy` deletes anything.

Pulumi also runs it after `backup` was removed from the configuration. Then no host makes backups any more.
"""

import os
from datetime import UTC, datetime
from pathlib import Path

from etcd_cluster.operations.commands.backups import program
from etcd_cluster.operations.commands.backups.store import is_corrupt, members_with_backups
from etcd_cluster.operations.commands.shared.diagnostics import inform, warn
from etcd_cluster.operations.commands.shared.transfer import snapshot_parts
from etcd_cluster.operations.errors import OperationError, RefusalError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.stack import recovery_files
from etcd_cluster.operations.state.backups import SHORT_ID_LENGTH, Backup
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, ByHand, Way, way
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import bring_back_way

WAIVER = "ETCD_CLUSTER_DESTROY_WITHOUT_BACKUP"
YES = {"yes", "y", "true", "on", "1"}
WAIVE = ByHand(task="waive_last_backup", words=f"set the environment variable {WAIVER}=yes")
REPAIR = ByHand(task="repair_last_backup", words="repair this")


async def save_last_backup(desired: Desired, hosts: Hosts, *, required: bool) -> None:
    """Puts a snapshot into `.recovery`, and a backup into the store; RefusalError if data would be lost without need.

    It never restarts a member: without quorum, a member that was restarted cannot save a snapshot.
    """
    seen = await observe(desired, hosts)
    names, saved, problems = snapshot_members(seen, desired), [], []
    # An unreachable host may make backups, unless a member answers whose host makes none: then the key was removed.
    if not members_with_backups(seen) and (names or not seen.unreachable):
        return
    path = f"{recovery_files.recovery_folder(desired.stack) / desired.cluster}-{datetime.now(UTC):%Y%m%dT%H%M%SZ}"
    if names:
        for copy in (
            _here(Path(f"{path}.db"), names, desired, seen, hosts),
            _in_store(names, seen, hosts),
        ):
            try:
                saved.append(await copy)
            except OperationError as error:
                problems.append(str(error))
    else:
        problems.append(f"no member answers. {seen.unreachable_text}".rstrip(". "))
    if not saved:
        problems = [f"{desired.cluster} has no last backup: {'; '.join(problems)}"]
        if (names or required) and os.environ.get(WAIVER, "").strip().lower() not in YES:
            raise RefusalError(problems[0], _repair(names, seen, desired), _waiver())
    try:
        saved.append(_page(Path(f"{path}.md"), desired))
    except OperationError as error:
        problems.append(str(error))
    (warn if problems else inform)(
        "\n".join([*problems, *saved, "'pulumi destroy' keeps these files and backups"])
    )


def _repair(names: list[str], seen: Observation, desired: Desired) -> Way:
    return bring_back_way(seen, desired) if seen.unreachable and not names else way(REPAIR, AGAIN)


def _waiver() -> Way:
    value = os.environ.get(WAIVER)
    note = f"Its value {value!r} does not allow this." if value else ""
    return way(
        WAIVE,
        AGAIN,
        when="the cluster may be deleted without a last backup",
        note=note,
        loses_data=True,
    )


def snapshot_members(seen: Observation, desired: Desired) -> list[str]:
    """The members of this stack that can save a snapshot. The one with the newest data is first, a damaged one last."""
    foreign = seen.foreign(desired.token_prefix, desired.known_cluster)
    applied = {
        host.name: host.status.applied
        for host in seen.hosts
        if host.status and host.name not in foreign
    }
    return sorted(applied, key=lambda name: (is_corrupt(seen[name]), -applied[name], name))


def _page(path: Path, desired: Desired) -> str:
    """Keeps the recovery page: the stack has the password of the backups, and is deleted next."""
    recovery_files.save_page(path, desired.recovery_page.get_secret_value())
    return f"the password of the backup store, and the steps to restore a backup, are in {path}"


async def _here(
    path: Path, names: list[str], desired: Desired, seen: Observation, hosts: Hosts
) -> str:
    """Saves a snapshot on this machine."""
    problems = []
    for name in names:
        print_progress(f"{name} saves the last snapshot of {desired.cluster}")
        try:
            await recovery_files.save_snapshot(path, snapshot_parts(name, desired, seen, hosts))
        except OperationError as error:
            problems.append(str(error))
        else:
            return f"the last snapshot of {desired.cluster}, with all its secrets, is in {path}"
    raise OperationError(f"no snapshot was saved on this machine: {'; '.join(problems)}")


async def _in_store(names: list[str], seen: Observation, hosts: Hosts) -> str:
    """Makes a backup in the store."""
    none = "the backup store has no last backup"
    name = next(
        (
            one
            for one in members_with_backups(seen)
            if one in names and seen[one].entries is not None
        ),
        None,
    )
    if name is None:
        raise OperationError(f"{none}, because no member has quorum")
    print_progress(f"{name} puts the last backup into the store")
    try:
        done = await program.run_program(name, "backup", hosts, "now")
    except OperationError as error:
        raise OperationError(f"{none}: {error}") from None
    if done.code:
        raise OperationError(f"{none}: {name}: {done.cause}")
    return f"the backup store has the last backup: {Backup.model_validate_json(done.output).id[:SHORT_ID_LENGTH]}"
