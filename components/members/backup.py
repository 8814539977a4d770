"""Builds the part of `install` that sets up a member's backups, or removes them."""

import base64
import re
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

import pulumi

from etcd_cluster.common.stack_names import typed_name
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine.stack_state import own_name
from etcd_cluster.components.members.release import Software
from etcd_cluster.components.members.timers import settings_file
from etcd_cluster.components.remote.bundle import File, pack
from etcd_cluster.config import backup as configured
from etcd_cluster.config.spec import BackupSpec, ClusterSpec
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.members import Member
from etcd_cluster.review.changes import Changes
from etcd_cluster.shell import library
from etcd_cluster.state.backups import store_causes

SCRIPTS = Path(__file__).parents[2] / "etcd" / "backup"
UNITS = (".service", ".timer")
ESCAPED = str.maketrans({"%": "%25", "#": "%23", "?": "%3F"})


@dataclass(frozen=True, kw_only=True)
class BackupInstallation:
    """A part of `install`: its script, with its variables, arguments and standard input."""

    script: str = "no_backup.sh"
    variables: Mapping[str, str] = field(default_factory=dict)
    arguments: Sequence[pulumi.Input[str]] = ()
    stdin: pulumi.Input[str] = ""


def backup_password(
    late: LateSpec, operator_key: pulumi.Output[str], adopted: pulumi.Input[str] = ""
) -> pulumi.Output[str]:
    """Return the backup password as a secret: `backup.password`, `adopted`, or a derived one.

    `adopted` is the password that an adopted cluster used for its backups.
    """

    def configured(spec: ClusterSpec) -> str:
        password = spec.backup and spec.backup.password
        return password.get_secret_value() if password else ""

    def choose(values: list[str]) -> str:
        password, adopted, key = values
        return password or adopted or outputs.backup_password(key)

    password = late.value(configured, ("backup", "password"))
    return pulumi.Output.secret(pulumi.Output.all(password, adopted, operator_key).apply(choose))


def is_store_known(changes: Changes) -> bool:
    """Return whether the last finished run had the configured backup store."""
    store = changes.text("backup", "store")
    is_same = changes.is_whole and changes.previous_text("backup", "store") == store
    return bool(store) and is_same and not changes.is_first_run


def backup_installation(
    late: LateSpec, member: Member, restic: Software | None, password: pulumi.Output[str]
) -> BackupInstallation:
    """Return the install script's step that sets up backups, or removes them without `backup`."""
    backup = late.spec.backup
    if backup is None or restic is None:
        return BackupInstallation()

    stack = typed_name(own_name())

    def plain_bundle(spec: ClusterSpec) -> str:
        return pack(plain_files(spec, spec.backup or backup, member, stack))

    scripts = script_files(backup, drill_time(late.spec.name, member.name))
    download_url = "" if restic.uploaded else str(backup.restic.url)
    with_login = late.value(lambda spec: spec.backup or backup, ("backup", "credentials"))
    secrets = pulumi.Output.all(with_login, password).apply(lambda both: _secrets_line(*both))
    return BackupInstallation(
        script="backup.sh",
        variables={"SCRIPTS": pack(scripts)},
        arguments=[
            str(paths.RELEASES / backup.restic.directory_name),
            restic.uploaded,
            restic.sha256,
            late.value(plain_bundle, ("backup", "host_key")),
        ],
        stdin=pulumi.Output.concat(download_url, "\n", secrets, "\n"),
    )


def _secrets_line(backup: BackupSpec, password: str) -> str:
    bundle = pack(secret_files(backup, password))
    return base64.b64encode(bundle.encode()).decode()


def script_files(backup: BackupSpec, drill_at: str) -> dict[str, File]:
    """Return the backup scripts, their table of error causes, and the systemd units."""
    causes = store_causes.causes_table()
    files = {"bin/causes": File(content=causes)}
    for path in SCRIPTS.iterdir():
        text = library.program_text(path)
        if path.name.endswith(UNITS):
            unit = text.replace("@EVERY@", _interval(backup)).replace("@DRILL_TIME@", drill_at)
            files[f"units/{path.name}"] = File(content=unit)
        else:
            files[f"bin/{path.name}"] = File(content=text, mode="0755")
    return files


def drill_time(cluster: str, member: str) -> str:
    """Return the time (HH:MM) at which the member's host checks if a restore test is due.

    It is derived from the names, so it differs between hosts and never changes.
    """
    hour, minute = divmod(zlib.crc32(f"{cluster}/{member}".encode()) % (24 * 60), 60)
    return f"{hour:02}:{minute:02}"


def plain_files(
    spec: ClusterSpec, backup: BackupSpec, member: Member, stack: str = ""
) -> dict[str, File]:
    """Return the backup configuration files that contain no secrets, so a preview can show them.

    `stack` is the name for the Pulumi commands in the hosts' advice.
    """
    settings = {
        "CLUSTER": spec.name,
        "MEMBER": member.name,
        "ENDPOINT": member.loopback_client_url,
        "EVERY": _interval(backup),
        "KEEP_LAST": str(backup.keep.last),
        "KEEP_WITHIN": f"{backup.keep.within // timedelta(hours=1)}h",
        "TURN": str(sum(name < member.name for name in spec.members)),  # to create the repository
    }
    if backup.store.startswith("/"):
        earlier = [one for one in spec.etcd_members if one.name < member.name]
        settings["EARLIER"] = " ".join(f"{one.address}/{spec.ports.client}" for one in earlier)
    for key, count in backup.keep.thinning.items():
        settings[f"KEEP_{key.upper()}"] = str(count)
    if stack:
        settings["STACK"] = stack
    if backup.read_only:
        settings["READ_ONLY"] = "yes"
    return _private_files(
        {
            "settings": settings_file(settings),
            "repository": _lines(repository(backup.store)),
            "former_repository": _lines(previous_repository(backup.store)),
            "options": _lines(*backup.s3_options),
            "proxy": _lines(backup.proxy),
            "ca.crt": backup.ca,
            "known_hosts": _lines(_known_host(backup)),
        }
    )


def secret_files(backup: BackupSpec, password: str) -> dict[str, File]:
    """Return the files with the repository password and the backup store's credentials."""
    return _private_files({"password": f"{password}\n", "credentials": backup.login_file})


def _private_files(texts: Mapping[str, str | None]) -> dict[str, File]:
    """Return the non-empty texts as files with mode 0600."""
    return {name: File(content=text, mode="0600") for name, text in texts.items() if text}


def _lines(*texts: str | None) -> str:
    return "".join(f"{text}\n" for text in texts if text)


def repository(store: str) -> str:
    """Return the backup store as a restic repository, with %, # and ? escaped in a URL."""
    return store if store.startswith("/") else _url(store).translate(ESCAPED)


def previous_repository(store: str) -> str:
    """Return the unescaped restic URL that release 0.2.0 used, or "" if it is the current one."""
    return "" if _url(store) == repository(store) else _url(store)


def _url(store: str) -> str:
    """Convert an SFTP store to URL form, the only form that allows a port. Leave others unchanged.

    In that form, an absolute path starts with two slashes.
    """
    sftp = configured.SFTP.fullmatch(store)
    if sftp is None:
        return store
    port = f":{sftp['port']}" if sftp["port"] else ""
    return f"sftp://{sftp['user']}@{sftp['host']}{port}/{sftp['path']}"


def _interval(backup: BackupSpec) -> str:
    """Return the number of seconds between two backups."""
    return str(backup.every // timedelta(seconds=1))


def _known_host(backup: BackupSpec) -> str:
    """Return the known_hosts line for the backup store, or "" if it has no host key."""
    if not backup.host_key:
        return ""
    sftp = configured.SFTP.fullmatch(backup.store)
    assert sftp is not None  # noqa: S101  configuration refuses a host key for another store
    host = re.sub(r"[\[\]]", "", sftp["host"])
    port = sftp["port"] or "22"
    if port == "22":  # ssh looks for an address without brackets, unless there is a port
        return f"{host} {backup.host_key}"
    return f"[{host}]:{port} {backup.host_key}"
