"""Writes the recovery sheet, which explains how to restore without this tool and its stack."""

import re
import shlex
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any

import pulumi

from etcd_cluster.common.invocation import CLUSTER_OPTION, PROGRAM
from etcd_cluster.common.stack_names import typed_name
from etcd_cluster.components.common import private_files
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.stack_state import own_name
from etcd_cluster.components.members.backup import previous_repository, repository
from etcd_cluster.config.spec import BackupSpec, ClusterSpec
from etcd_cluster.etcd import paths
from etcd_cluster.stack import recovery_files
from etcd_cluster.stack.recovery_files import PAGE

TEMPLATE = Path(__file__).with_suffix(".md")
SNAPSHOT = paths.ROOT / "backup/snapshot/etcd.db"  # its path in the restic repository
STORE = re.compile(" -r (.+) snapshots ")
IN_CONFIGURATION = (
    "Set the password above with "
    "`pulumi config set --secret --path etcd-cluster:backup.password --stack NEW`"
)
AS_ARGUMENT = "Pass the password above as the argument `backup.password`, from a secret"


def write_after_gate(
    late: LateSpec,
    password: pulumi.Output[str],
    gate: private_files.WriteGate,
    *,
    after: Sequence[pulumi.Output[object]],
) -> None:
    """Write the backup recovery sheet, unless this is a preview or there is no `backup`.

    It waits for `after`, the installations on the hosts, because they test the backup store.
    `pulumi destroy` keeps the sheet, because it also keeps the backups.
    """
    if late.spec.backup is None or pulumi.runtime.is_dry_run():
        return
    folder = private_files.cluster_folders(late.spec).recovery

    def replace_page(values: list[Any]) -> None:
        text, plain_password, *_ = values
        gate.run(
            partial(write_page, folder, text, plain_password),
            replaces_other_secrets=_has_another_password(folder, plain_password),
        )

    pulumi.Output.all(current_page(late, password), password, *after).apply(replace_page)


def current_page(late: LateSpec, password: pulumi.Output[str]) -> pulumi.Output[str]:
    """Return the restore instructions, including the password. `backup` must be configured."""
    stack = typed_name(own_name())

    def text(values: list[Any]) -> str:
        spec, plain_password = values
        return page_text(spec, spec.backup, stack, plain_password)

    known = late.value(lambda spec: spec, ("backup",), *late.address_places)
    return pulumi.Output.all(known, password).apply(text)


def write_page(folder: Path, text: str, password: str) -> None:
    """Write the recovery sheet into `folder`.

    A sheet with another password or store is renamed, because its backups may need it.
    """
    page = folder / PAGE
    if _has_another_password(folder, password):
        archive = page.rename(recovery_files.dated_path(folder, PAGE))
        messages.warn(f"{page} contained another password for backups. That page is now {archive}")
    elif set(STORE.findall(private_files.read_file(page))) - set(STORE.findall(text)):
        archive = page.rename(recovery_files.dated_path(folder, PAGE))
        messages.inform(f"the recovery page for the previous backup store is now {archive}")
    recovery_files.write_files(folder, {PAGE: text})


def _has_another_password(folder: Path, password: str) -> bool:
    previous = private_files.read_file(folder / PAGE)
    return bool(previous) and not has_password(previous, password)


def has_password(page: str, password: str) -> bool:
    """Return whether the text of a recovery sheet contains this password."""
    # The pages of 0.2.0 have the password between backticks.
    return f"`{password}`" in page or f"\n{password}\n" in page


def is_own_page(page: str, spec: ClusterSpec, password: str) -> bool:
    """Return whether the recovery sheet `page` contains `password` and a member of `spec`."""
    return has_password(page, password) and any(member in page for member in _members(spec))


def _members(spec: ClusterSpec) -> list[str]:
    return [f"{member.name} ({member.address})" for member in spec.etcd_members]


def page_text(spec: ClusterSpec, backup: BackupSpec, stack: str, password: str) -> str:
    """Render the recovery sheet, which has what is needed to restore backups without the stack."""
    return TEMPLATE.read_text().format(
        cluster=spec.name,
        command=PROGRAM,
        cluster_option=f" {CLUSTER_OPTION} {spec.name}" if spec.by_name else "",
        set_password=AS_ARGUMENT if spec.from_arguments else IN_CONFIGURATION,
        stack=stack,
        version=spec.version,
        minor=spec.version.minor,
        members=", ".join(_members(spec)),
        repository=shlex.quote(repository(backup.store)),
        password=password,
        login=_login_steps(backup),
        options=_restic_options(backup),
        former=_previous_place_note(backup),
        snapshot=SNAPSHOT,
    )


def _restic_options(backup: BackupSpec) -> str:
    authority = " --cacert ca.crt" if backup.ca else ""
    return authority + "".join(f" -o {option}" for option in backup.s3_options)


def _previous_place_note(backup: BackupSpec) -> str:
    previous = previous_repository(backup.store)
    if not previous:
        return ""
    return (
        "\nIf restic finds no repository, the backups are still at their former place: "
        f"`-r {shlex.quote(previous)}`."
    )


def _login_steps(backup: BackupSpec) -> str:
    secret = backup.credentials.get_secret_value().strip() if backup.credentials else ""
    if backup.store.startswith("s3:"):
        return _s3_login_steps(backup, secret)
    if secret:
        return (
            "Save this key as `store-key`, then run `chmod 600 store-key` and `ssh-add store-key`:"
            f"\n{_code_block(secret)}"
        )
    return f"Mount the file system with {backup.store} at this path."


def _s3_login_steps(backup: BackupSpec, secret: str) -> str:
    key_id, _, key = secret.partition(":")
    quoted = f"AWS_ACCESS_KEY_ID={shlex.quote(key_id)} AWS_SECRET_ACCESS_KEY={shlex.quote(key)}"
    lines = [_code_block(f"export {quoted}")]
    if backup.proxy:
        quoted_proxy = shlex.quote(backup.proxy)
        lines.append("If this machine needs the proxy too:")
        lines.append(_code_block(f"export HTTPS_PROXY={quoted_proxy} HTTP_PROXY={quoted_proxy}"))
    if backup.ca:
        lines.append("Save this certificate as `ca.crt`:")
        lines.append(_code_block(backup.ca.strip()))
    return "\n".join(lines)


def _code_block(text: str) -> str:
    return f"```\n{text}\n```"
