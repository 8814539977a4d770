"""Cleans up the local folders of a stack's previous names after `pulumi stack rename`."""

import shutil
from collections.abc import Collection
from pathlib import Path
from typing import Any

import pulumi

from etcd_cluster.components.common import private_files
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.members import recovery_sheet
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack import client_directories, recovery_files
from etcd_cluster.stack.client_directories import ClientFiles
from etcd_cluster.stack.folders import Folders
from etcd_cluster.stack.recovery_files import PAGE


def clear_previous_folders(
    late: LateSpec,
    files: pulumi.Output[ClientFiles],
    password: pulumi.Output[str],
    gate: private_files.WriteGate,
) -> None:
    """Clear the local credential folders of this stack's previous names, after the rollout.

    Every `pulumi up` does this, because each team member has their own copy of these folders.
    """

    def clear(values: list[Any]) -> None:
        gate.run(lambda: clear_folders(pulumi.get_stack(), *values), replaces_other_secrets=True)

    if not pulumi.runtime.is_dry_run():
        pulumi.Output.all(files, late.with_addresses(lambda spec: spec), password).apply(clear)


def clear_folders(stack: str, files: ClientFiles, spec: ClusterSpec, password: str) -> None:
    """Delete client files kept under old stack names, and move recovery sheets to `stack`."""
    current = Folders(stack, files.cluster)
    for name in sorted(set(files.stacks) - {stack}):
        previous = Folders(name, files.cluster)
        if not _is_same_folder(previous.clients, current.clients):
            client_directories.remove_own_clients(previous, files.authorities)
        if _is_same_folder(previous.recovery, current.recovery):
            continue
        pages = [
            page
            for page in sorted(previous.recovery.glob("*.md"))
            if recovery_sheet.is_own_page(private_files.read_file(page), spec, password)
        ]
        _move_pages(pages, current.recovery, password)
        if pages and any(previous.recovery.glob("*.db")):
            messages.warn(
                f"{previous.recovery} still contains snapshots, with all secrets of their cluster. "
                f"Move those of {spec.name} to {current.recovery}, or delete them"
            )
        client_directories.remove_if_empty(previous.recovery)


def _is_same_folder(first: Path, second: Path) -> bool:
    """Return whether both paths are one folder, through a symlink or a case-insensitive name."""
    return first.exists() and second.exists() and first.samefile(second)


def _move_pages(pages: Collection[Path], folder: Path, password: str) -> None:
    """Move backup recovery sheets (`pages`) into `folder` without overwriting any.

    A sheet can be the only copy of a backup password, so it gets a dated name if its name is taken.
    The main sheet is deleted instead if the one in `folder` already contains `password`. This works
    whether this run writes its own sheet before or after the move.
    """
    for page in pages:
        recovery_files.create_private_folder(folder)
        target = folder / page.name
        if not target.exists():
            shutil.move(page, target)
        elif page.name == PAGE and recovery_sheet.has_password(target.read_text(), password):
            page.unlink()
        else:
            shutil.move(page, recovery_files.dated_path(folder, page.name))
