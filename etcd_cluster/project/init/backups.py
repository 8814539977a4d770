"""Builds the `backup` configuration of a new stack."""

from collections.abc import Callable
from dataclasses import replace

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.common.config_model import Malformed
from etcd_cluster.config.backup import SFTP, parse_store
from etcd_cluster.local.progress import print_progress
from etcd_cluster.project.init import software
from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.ssh.openssh import Destination, resolve_destination
from etcd_cluster.state.desired import SSH_PORT


def backup_store(request: InitRequest) -> str:
    """Return the validated value of --backup, or "" if the option is not given."""
    if request.backup is None:
        return ""
    try:
        return parse_store(request.backup)
    except Malformed as error:
        raise InvalidInputError(f"--backup {error.problem}; {error.fix}.") from None


def sftp_host(store: str, jump: Destination | None) -> Destination | None:
    """Return the SSH destination of an SFTP backup store, or None for other kinds of store.

    `jump` is the members' jump host. It is used unless ~/.ssh/config sets a route to the store.
    """
    parts = SFTP.fullmatch(store)
    if parts is None:
        return None
    host = resolve_destination(f"{parts['user']}@{parts['host']}:{parts['port'] or SSH_PORT}")
    return host if host.proxy_command else replace(host, jump=host.jump or jump)


def backup_keys(
    request: InitRequest, architecture: str, with_delivery: Callable[[Keys], Keys], host_key: str
) -> Keys:
    """Return the `backup` configuration: the store, its host key if any, and the restic release."""
    print_progress("reading the checksum of restic")
    restic = software.find_file(software.RESTIC, request.restic, architecture)
    keys = {"store": backup_store(request), "restic": with_delivery(restic)}
    return keys | {"host_key": host_key} if host_key else keys
