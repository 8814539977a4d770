"""Reads the sections of a bug report, and anonymizes them."""

import asyncio
import json
import platform
from collections.abc import Callable, Iterator
from functools import partial

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.parse import decode_config
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.pulumi_cli import run_pulumi
from etcd_cluster.state.accounts import ROOT, Accounts
from etcd_cluster.state.client_hosts.hosts import all_logins
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.version import VERSION
from etcd_cluster.workflows.logs import read_journal
from etcd_cluster.workflows.report.anonymous import Placeholders, anonymize_text
from etcd_cluster.workflows.report.configuration import (
    LEFT_OUT,
    PrivateWords,
    harmless_configuration,
)
from etcd_cluster.workflows.report.journal import harmless_journal
from etcd_cluster.workflows.report.store_errors import with_harmless_store_errors
from etcd_cluster.workflows.status.model import ClusterStatus, build_status, observe_for_status

NO_CONFIGURATION = "'pulumi config' failed. Its error is omitted, because it can quote a value."


async def read_sections(
    stack: str,
    lines: int,
    desired: Desired,
    hosts: Hosts,
    draw_status: Callable[[ClusterStatus], str],
) -> dict[str, str]:
    """Return the anonymized text of each section of the report, by title."""
    observation, (configuration, private), pulumi_version = await asyncio.gather(
        observe_for_status(desired, hosts),
        asyncio.to_thread(_read_configuration, stack),
        asyncio.to_thread(_pulumi_output, "version"),
    )
    status = build_status(with_harmless_store_errors(_with_harmless_journals(observation)), desired)
    accounts = (observation.authentication and observation.authentication.accounts) or Accounts()
    journals = await asyncio.gather(*(_journal_text(name, lines, hosts) for name in desired.names))
    versions = (
        f"etcd-cluster {VERSION}, Pulumi {pulumi_version}, "
        f"Python {platform.python_version()}, {platform.platform()}"
    )
    parts = {"Versions": versions, "Configuration": configuration, "Status": draw_status(status)}
    for name, journal in zip(desired.names, journals, strict=True):
        parts[f"Journal of {name}"] = journal
    names = {stack, *private.names, *_recorded_names(desired, accounts)}
    names.update(entry.name for entry in observation.member_list)  # some may not be configured
    texts = {*private.texts, *_recorded_texts(desired, accounts)} - {ROOT}
    anonymize = partial(anonymize_text, names=names, texts=texts, known=Placeholders())
    return {anonymize(title): anonymize(part.strip()) for title, part in parts.items()}


def _with_harmless_journals(observation: Observation) -> Observation:
    """Reduce the lines that the status quotes: those of an unhealthy member, and of a crash."""
    hosts = [copy_with(host, journal=harmless_journal(host.journal)) for host in observation.hosts]
    inspections = {}
    for name, one in observation.inspections.items():
        ends = tuple(copy_with(end, error=harmless_journal(end.error)) for end in one.past.ends)
        inspections[name] = copy_with(one, past=copy_with(one.past, ends=ends))
    return copy_with(observation.with_hosts(*hosts), inspections=inspections)


async def _journal_text(name: str, lines: int, hosts: Hosts) -> str:
    try:
        return harmless_journal(await read_journal(name, lines, hosts))
    except OperationError as error:
        return str(error)


def _read_configuration(stack: str) -> tuple[str, PrivateWords]:
    """Return the stack's redacted etcd-cluster configuration as JSON, and words to anonymize."""
    printed = _pulumi_output("config", "--json", "--stack", stack)
    try:
        entries = json.loads(printed)
    except ValueError:
        return NO_CONFIGURATION, PrivateWords()
    prefix = f"{NAMESPACE}:"
    texts = {
        key.removeprefix(prefix): entry.get("value", LEFT_OUT)  # a secret has no "value"
        for key, entry in entries.items()
        if key.startswith(prefix)
    }
    shown, private = harmless_configuration(decode_config(texts))
    with_namespace = {f"{prefix}{key}": value for key, value in shown.items()}
    return json.dumps(with_namespace, indent=2), private


def _pulumi_output(*arguments: str) -> str:
    """Run Pulumi and return its output, or an empty string if it fails."""
    process = run_pulumi(*arguments)
    return process.stdout.strip() if process.returncode == 0 else ""


def _login_texts(desired: Desired) -> set[str]:
    """Return the user names, key files, key names and host names of all SSH connections."""
    texts = set()
    for target in all_logins(desired):
        for hop in target.host.with_jump_hosts:
            texts |= {hop.user, hop.identity_file or "", hop.key_name or ""}
            if ":" not in hop.address and any(map(str.isalpha, hop.address)):
                texts.add(hop.address)
    return texts


def _recorded_names(desired: Desired, accounts: Accounts) -> set[str]:
    """Return the cluster, host, client, user and role names that a bug report must anonymize.

    They come from the last `pulumi up` and from etcd. The configuration is not enough: it can be
    newer, and it hides keys that contain a secret.
    """
    names = {desired.cluster, *desired.names, *desired.known_clients}
    names.update(member.name for member in desired.departed)
    names.update(user.name for user in desired.users)
    for client in desired.declared:
        names.update([client.name, client.owner], (host.name for host in client.hosts))
    return {*names, *_login_texts(desired), *accounts.users, *accounts.roles} - {ROOT}


def _recorded_texts(desired: Desired, accounts: Accounts) -> Iterator[str]:
    for user in desired.users:
        yield from (*user.read, *user.write, user.password.get_secret_value())
    for client in desired.declared:
        yield from (client.directory, client.reload, client.check)
    for permissions in accounts.roles.values():
        for permission in permissions:
            yield from (permission.key, permission.end)
