"""The key `backup` of a new stack."""

from collections.abc import Callable
from dataclasses import replace

from etcd_cluster.config.backup import SFTP, parse_store
from etcd_cluster.etcd.model import Malformed
from etcd_cluster.operations.commands.init import software
from etcd_cluster.operations.commands.init.members import Keys
from etcd_cluster.operations.commands.init.openssh import SSH_PORT, Destination, resolve_destination
from etcd_cluster.operations.commands.init.request import InitRequest
from etcd_cluster.operations.errors import InvalidInputError
from etcd_cluster.operations.progress import print_progress


def backup_store(request: InitRequest) -> str:
    """The store of --backup; empty without that option."""
    if request.backup is None:
        return ""
    try:
        return parse_store(request.backup)
    except Malformed as error:
        raise InvalidInputError(f"--backup {error.problem}; {error.fix}.") from None


def sftp_host(store: str, jump: Destination | None) -> Destination | None:
    """The host of an SFTP store. The members reach it, so it is behind their jump host."""
    parts = SFTP.fullmatch(store)
    if parts is None:
        return None
    host = resolve_destination(f"{parts['user']}@{parts['host']}:{parts['port'] or SSH_PORT}")
    return host if host.proxy_command else replace(host, jump=host.jump or jump)


def backup_keys(
    request: InitRequest, architecture: str, with_delivery: Callable[[Keys], Keys], host_key: str
) -> Keys:
    """The store with its host key, if it has one, and the release of restic."""
    print_progress("reading the checksum of restic")
    restic = software.find_file(software.RESTIC, request.restic, architecture)
    keys = {"store": backup_store(request), "restic": with_delivery(restic)}
    return keys | {"host_key": host_key} if host_key else keys
