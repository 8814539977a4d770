"""The backups of a member: what `install` gets for them. Without `backup` in the configuration, it removes them."""

import base64
import re
import shlex
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

import pulumi

from etcd_cluster.components import outputs
from etcd_cluster.config import backup as configured
from etcd_cluster.config.spec import BackupSpec, ClusterSpec
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.state import store_causes
from etcd_cluster.remote.bundle import File, pack

SCRIPTS = Path(__file__).parents[2] / "etcd" / "backup"
UNITS = (".service", ".timer")
ESCAPED = str.maketrans({"%": "%25", "#": "%23", "?": "%3F"})


@dataclass(frozen=True, kw_only=True)
class BackupInstallation:
    """A part of `install`: its script, with its variables, arguments and standard input."""

    script: str = "no_backup.sh"
    variables: Mapping[str, str] = field(default_factory=dict)
    arguments: Sequence[str] = ()
    stdin: pulumi.Input[str] = ""


def backup_password(spec: ClusterSpec, operator_key: pulumi.Output[str]) -> pulumi.Output[str]:
    """The password of the backups, as a secret: `backup.password`, or the stack's own one."""
    if spec.backup and spec.backup.password:
        return pulumi.Output.secret(spec.backup.password.get_secret_value())
    return pulumi.Output.secret(operator_key.apply(outputs.backup_password))


def backup_installation(
    spec: ClusterSpec, member: Member, uploaded: str, password: pulumi.Output[str]
) -> BackupInstallation:
    """The part that installs the backups of a member, or removes them."""
    backup = spec.backup
    if backup is None:
        return BackupInstallation()
    return BackupInstallation(
        script="backup.sh",
        variables={"SCRIPTS": pack(script_files(backup, drill_time(spec.name, member.name)))},
        arguments=[
            str(paths.RELEASES / backup.restic.store),
            uploaded,
            str(backup.restic.sha256),
            pack(plain_files(spec, backup, member)),
        ],
        stdin=pulumi.Output.concat(
            "" if uploaded else str(backup.restic.url),
            "\n",
            password.apply(
                lambda known: base64.b64encode(pack(secret_files(backup, known)).encode()).decode()
            ),
            "\n",
        ),
    )


def script_files(backup: BackupSpec, drill_at: str) -> dict[str, File]:
    """The scripts, their causes, and the units with the interval of the backups and the time of the drill."""
    files = {"bin/causes": File(content=store_causes.causes_table())}
    for path in filter(Path.is_file, SCRIPTS.iterdir()):
        text = path.read_text()
        if path.name.endswith(UNITS):
            unit = text.replace("@EVERY@", _seconds(backup)).replace("@DRILL_TIME@", drill_at)
            files[f"units/{path.name}"] = File(content=unit)
        else:
            files[f"bin/{path.name}"] = File(content=text, mode="0755")
    return files


def drill_time(cluster: str, member: str) -> str:
    """The time of day at which this host checks whether a drill is due. Each host has its own, and it never changes."""
    hour, minute = divmod(zlib.crc32(f"{cluster}/{member}".encode()) % (24 * 60), 60)
    return f"{hour:02}:{minute:02}"


def plain_files(spec: ClusterSpec, backup: BackupSpec, member: Member) -> dict[str, File]:
    """The files that a preview can show."""
    settings = {
        "CLUSTER": spec.name,
        "MEMBER": member.name,
        "ENDPOINT": member.loopback_client_url,
        "EVERY": _seconds(backup),
        "KEEP_LAST": str(backup.keep.last),
        "KEEP_WITHIN": f"{backup.keep.within // timedelta(hours=1)}h",
        "FIRST": "yes" if member == spec.etcd_members[0] else "no",
    }
    former = former_repository(backup.store)
    files = {
        "settings": "".join(f"{name}={shlex.quote(value)}\n" for name, value in settings.items()),
        "repository": f"{repository(backup.store)}\n",
        "former_repository": f"{former}\n" if former else "",
        "options": "".join(f"{option}\n" for option in backup.s3_options),
        "proxy": f"{backup.proxy}\n" if backup.proxy else "",
        "ca.crt": backup.ca,
        "known_hosts": f"{_known_host(backup)}\n" if backup.host_key else "",
    }
    return {name: File(content=content, mode="0600") for name, content in files.items() if content}


def secret_files(backup: BackupSpec, password: str) -> dict[str, File]:
    """The password of the repository, and the login to the store."""
    files = {"password": f"{password}\n", "credentials": backup.login_file}
    return {name: File(content=content, mode="0600") for name, content in files.items() if content}


def repository(store: str) -> str:
    """The store as restic reads it. In a URL, # and ? would end the path, and % would begin a code."""
    return store if store.startswith("/") else _url(store).translate(ESCAPED)


def former_repository(store: str) -> str:
    """The other place at which release 0.2.0 has put the backups of this store; empty if the place is the same."""
    return "" if _url(store) == repository(store) else _url(store)


def _url(store: str) -> str:
    """Only a URL can have a port; an absolute path has two slashes in it."""
    sftp = configured.SFTP.fullmatch(store)
    if sftp is None:
        return store
    port = f":{sftp['port']}" if sftp["port"] else ""
    return f"sftp://{sftp['user']}@{sftp['host']}{port}/{sftp['path']}"


def _seconds(backup: BackupSpec) -> str:
    return str(backup.every // timedelta(seconds=1))


def _known_host(backup: BackupSpec) -> str:
    """The line of known_hosts. ssh looks for an address without brackets, unless there is a port."""
    sftp = configured.SFTP.fullmatch(backup.store)
    assert sftp is not None  # noqa: S101  configuration refuses a host key for another store
    host, port = re.sub(r"[\[\]]", "", sftp["host"]), sftp["port"] or "22"
    return f"{host if port == '22' else f'[{host}]:{port}'} {backup.host_key}"
