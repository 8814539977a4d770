"""Saves a cluster's data, and the password of its backup store, before a destroy."""

import asyncio
import os
from contextlib import suppress
from functools import partial
from pathlib import Path

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack import recovery_files
from etcd_cluster.stack.deletions import is_cluster_kept
from etcd_cluster.stack.diagnostics import inform, warn
from etcd_cluster.stack.folders import Folders
from etcd_cluster.stack.logins import read_current_spec
from etcd_cluster.state.backups.reports import Backup
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.unreachable import bring_back_option
from etcd_cluster.workflows.backups.program import run_program
from etcd_cluster.workflows.backups.store import (
    is_corrupt,
    is_store_read_only,
    members_with_backups,
)
from etcd_cluster.workflows.backups.transfer import snapshot_parts
from etcd_cluster.workflows.destroy.check_logins import check_logins

WAIVER = "ETCD_CLUSTER_DESTROY_WITHOUT_BACKUP"
YES = {"yes", "y", "true", "on", "1"}
WAIVE = ByHand(task="waive_last_backup", text=f"set the environment variable {WAIVER}=yes")
REPAIR = ByHand(task="repair_last_backup", text="fix the cause")


async def save_last_backup(desired: Desired, hosts: Hosts, *, is_required: bool) -> None:
    """Before a destroy, save a local snapshot, a backup in the store, and restore instructions.

    Do nothing if `backup` was removed from the configuration. If both the snapshot and the backup
    fail, raise RefusalError if a member responds or a backup is required. Also raise it if the
    instructions cannot be saved. The user can waive both with ETCD_CLUSTER_DESTROY_WITHOUT_BACKUP.
    Before anything is saved, raise it if a host denies the SSH access that the destroy needs.

    Never restart a member here: without quorum, a restarted member cannot save a snapshot.
    """
    if is_cluster_kept(desired):
        return
    observation = await observe(desired, hosts)
    names = snapshot_members(observation, desired)
    if observation.unreachable:
        await _check_unread_hosts(observation, desired, hosts)
    folder = Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).recovery
    page = recovery_files.dated_path(folder, f"{desired.cluster}.md")
    page_saved, page_problems = _save_page(page, desired)
    saved, problems = await _save_copies(
        page.with_suffix(".db"), names, desired, observation, hosts
    )
    if not saved:
        problems = [f"{desired.cluster} has no last backup: {paragraphs(problems)}\n"]
        if (names or is_required or await _is_required_now(desired)) and not _is_waived():
            if page_saved:
                await asyncio.to_thread(page.unlink)
            raise RefusalError(
                problems[0], _repair_option(names, observation, desired), _waiver_option()
            )
    if page_saved:
        _remove_outdated_pages(page, desired)
    problems += page_problems
    saved += page_saved
    summary = paragraphs([*problems, *saved, "'pulumi destroy' keeps these files and backups"])
    if problems:
        warn(summary)
    else:
        inform(summary)


async def _check_unread_hosts(observation: Observation, desired: Desired, hosts: Hosts) -> None:
    """Raise RefusalError if a host answers, but the destroy or its backup cannot use it.

    Unless a member with quorum was read, such a host may have the newest data. Only then do VMs,
    which are deleted without SSH, and slow hosts matter.
    """
    if observation.has_quorum or _is_waived():
        await check_logins(desired, hosts)
        return
    if slow := observation.slow_hosts:
        problem = f"{desired.cluster} has no last backup:\n{observation.unreachable_text}\n"
        raise RefusalError(problem, bring_back_option(observation, desired, slow), _waiver_option())
    await check_logins(desired, hosts, vms=observation.why_unreachable)


def snapshot_members(observation: Observation, desired: Desired) -> list[str]:
    """Return the stack's members whose etcd responds: newest data first, corrupt data last."""
    foreign = observation.foreign_hosts(desired.token_prefix, desired.known_cluster)
    statuses = observation.statuses
    names = statuses.keys() - set(foreign)
    return sorted(
        names, key=lambda name: (is_corrupt(observation[name]), -statuses[name].applied, name)
    )


async def _save_copies(
    path: Path, names: list[str], desired: Desired, observation: Observation, hosts: Hosts
) -> tuple[list[str], list[str]]:
    """Save a local snapshot and a backup. Return the success messages and the error messages."""
    if not names:
        return [], [paragraphs(["no member answers.", observation.unreachable_text])]
    saved = []
    problems = []
    copies = [partial(_save_here, path, names, desired, observation, hosts)]
    if not is_store_read_only(observation):
        copies.append(partial(_save_in_store, names, observation, hosts))
    for copy in copies:
        try:
            saved.append(await copy())
        except OperationError as error:
            problems.append(str(error))
    return saved, problems


async def _save_here(
    path: Path, names: list[str], desired: Desired, observation: Observation, hosts: Hosts
) -> str:
    """Save a snapshot on this machine from the first member that can, and return a message."""
    problems = []
    for name in names:
        print_progress(f"{name} saves the last snapshot of {desired.cluster}")
        try:
            await recovery_files.save_snapshot(
                path, snapshot_parts(name, desired, observation, hosts)
            )
        except OperationError as error:
            problems.append(str(error))
        else:
            return f"the last snapshot of {desired.cluster}, with all its secrets, is in {path}"
    raise OperationError(f"no snapshot was saved on this machine: {paragraphs(problems)}")


async def _save_in_store(names: list[str], observation: Observation, hosts: Hosts) -> str:
    """Make a backup in the backup store, and return a message with its ID."""
    problem = "the backup store has no last backup"
    if not members_with_backups(observation):
        raise OperationError(f"{problem}, because no reachable host makes backups")
    able = [
        name
        for name in members_with_backups(observation)
        if name in names and observation[name].has_quorum
    ]
    if not able:
        raise OperationError(f"{problem}, because no member has quorum")
    name = able[0]
    print_progress(f"{name} puts the last backup into the store")
    try:
        result = await run_program(name, "backup", hosts, "now")
    except OperationError as error:
        raise OperationError(f"{problem}: {error}") from None
    if result.code:
        raise OperationError(f"{problem}: {name}: {result.cause}")
    backup = Backup.model_validate_json(result.output)
    return f"the backup store has the last backup: {backup.short_id}"


def _save_page(path: Path, desired: Desired) -> tuple[list[str], list[str]]:
    """Write the backup password and restore instructions. Return the success or error message.

    Raise RefusalError instead of returning an error, unless the user has waived the backup: the
    destroy deletes the password, and without it no backup can be restored.
    """
    text = desired.recovery_page.get_secret_value()
    if not text:  # only Pulumi's input has the page
        return [], []
    try:
        recovery_files.save_page(path, text)
    except OperationError as error:
        if _is_waived():
            return [], [str(error)]
        raise RefusalError(
            f"the password of the backup store would be lost with the stack: {error}.",
            fix_option(REPAIR, AGAIN),
            _waiver_option(),
        ) from None
    return [
        f"the password of the backup store, and the steps to restore a backup, are in {path}"
    ], []


def _remove_outdated_pages(path: Path, desired: Desired) -> None:
    """Delete the copies of the page at `path` that a renamed stack has under its previous name."""
    every_stack = Folders.of("*", desired.cluster, by_name=desired.by_name).recovery
    for page in Path().glob(f"{every_stack}/{recovery_files.PAGE}"):
        with suppress(OSError):
            if page.parent != path.parent and page.read_bytes() == path.read_bytes():
                page.unlink()


async def _is_required_now(desired: Desired) -> bool:
    """Return whether today's configuration requires a last backup."""
    spec = await asyncio.to_thread(read_current_spec, desired)
    return bool(spec and spec.backup and spec.backup.before_destroy == "required")


def _is_waived() -> bool:
    return os.environ.get(WAIVER, "").strip().lower() in YES


def _repair_option(names: list[str], observation: Observation, desired: Desired) -> FixOption:
    return (
        bring_back_option(observation, desired)
        if observation.unreachable and not names
        else fix_option(REPAIR, AGAIN)
    )


def _waiver_option() -> FixOption:
    value = os.environ.get(WAIVER)
    note = f"Its value {value!r} does not allow this." if value else ""
    when = "the cluster may be deleted without a last backup"
    return fix_option(WAIVE, AGAIN, when=when, note=note, loses_data=True)
