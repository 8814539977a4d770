"""Completes the URI of a hypervisor, so that Pulumi's plugin logs in as `ssh` does."""

import asyncio
from collections.abc import Iterator
from urllib.parse import parse_qs, quote, urlsplit

from etcd_cluster.hypervisors.plugin import find_plugin, install_arguments, plugin_error
from etcd_cluster.hypervisors.plugin_checks import KNOWN_HOSTS_ERRORS, LOGIN_ERRORS, is_error_of
from etcd_cluster.hypervisors.virsh import is_over_ssh
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.openssh import (
    Destination,
    read_known_keys,
    resolve_destination,
    short_path,
)
from etcd_cluster.stack.pulumi_cli import run_pulumi


def install_plugin() -> None:
    """Install Pulumi's libvirt plugin if it is missing. The preflight reports a failure later."""
    if not find_plugin():
        print_progress("installing Pulumi's libvirt plugin")
        run_pulumi(*install_arguments())


def ssh_destination(uri: str) -> Destination:
    """Return the SSH host, user and settings for connecting to this libvirt URI."""
    place = urlsplit(uri)
    return resolve_destination(
        f"{place.username}@{place.hostname}" if place.username else place.hostname or ""
    )


def complete_uri(uri: str) -> str:
    """Return the libvirt URI, adding the SSH user, known_hosts file and key file where needed."""
    if not is_over_ssh(uri):
        return uri
    destination = ssh_destination(uri)
    if not urlsplit(uri).username:
        uri = uri.replace("//", f"//{quote(destination.user)}@", 1)
    program = find_plugin()
    if program is None:
        return uri
    error = asyncio.run(plugin_error(program, uri))
    remedies = {KNOWN_HOSTS_ERRORS: _with_known_hosts, LOGIN_ERRORS: _with_keys}
    for texts, candidates in remedies.items():
        for candidate in candidates(uri, destination) if is_error_of(error, texts) else ():
            next_error = asyncio.run(plugin_error(program, candidate))
            if not is_error_of(next_error, texts):
                uri, error = candidate, next_error
                break
    return uri


def _with_known_hosts(uri: str, destination: Destination) -> Iterator[str]:
    for key in read_known_keys(destination.known_as, destination.known_hosts_files):
        # The plugin expands variables here, but not ~.
        yield _with_parameters(uri, knownhosts=short_path(key.file).replace("~/", "$HOME/", 1))


def _with_keys(uri: str, destination: Destination) -> Iterator[str]:
    """Yield a variant of the libvirt URI for each existing SSH key file of `destination`.

    By itself, Pulumi's libvirt plugin tries only the SSH agent, or else the first key file.
    """
    for file in destination.identity_files:
        if file.is_file():
            yield _with_parameters(uri, sshauth="privkey", keyfile=short_path(file))


def _with_parameters(uri: str, **parameters: str) -> str:
    given = parse_qs(urlsplit(uri).query)
    for name, value in parameters.items():
        if name not in given:
            uri += f"{'&' if '?' in uri else '?'}{name}={quote(value, safe='/$')}"
    return uri
