"""`report`: what a bug report needs, without the secrets, names and addresses of the cluster."""

import asyncio
import json
import platform
import re
import subprocess
from argparse import ArgumentParser
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass

from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.operations.commands.logs import add_lines_option, read_journal
from etcd_cluster.operations.commands.report.anonymous import anonymize_text
from etcd_cluster.operations.commands.shared.declaration import (
    Answer,
    CommandGroup,
    CommandOptions,
    Subcommand,
)
from etcd_cluster.operations.commands.shared.on_hosts import OnHosts
from etcd_cluster.operations.commands.status.model import read_status
from etcd_cluster.operations.commands.status.table import wide_table
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.client_hosts import all_logins
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.version import VERSION

NAMED = ("clients", "hypervisors", "members")  # keys of the configuration with maps by name
CLIENTS = f"{NAMESPACE}:clients"
OWN_TEXT = re.compile(r'("(?:reload|check|directory|owner)": ?)"(?:[^"\\]|\\.)*"')


@dataclass(frozen=True, kw_only=True)
class ReportOptions(CommandOptions):
    """The options of `report`."""

    lines: int

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Declares --lines."""
        add_lines_option(parser)


async def report_text(stack: str, lines: int, desired: Desired, hosts: Hosts) -> str:
    """Versions, configuration, status with the plan, and the last lines of each journal."""
    status, configuration, pulumi_version = await asyncio.gather(
        read_status(desired, hosts),
        asyncio.to_thread(_read_configuration, stack),
        asyncio.to_thread(_run_pulumi, "version"),
    )
    journals = await asyncio.gather(*(_journal_text(name, lines, hosts) for name in desired.names))
    versions = (
        f"etcd-cluster {VERSION}, Pulumi {pulumi_version}, "
        f"Python {platform.python_version()}, {platform.platform()}"
    )
    parts = {"Versions": versions, "Configuration": configuration, "Status": wide_table(status)}
    for name, journal in zip(desired.names, journals, strict=True):
        parts[f"Journal of {name}"] = journal
    text = "\n\n".join(f"## {title}\n{part.strip()}" for title, part in parts.items())
    names = {desired.cluster, stack, *desired.names, *_ssh_users(desired)}
    names.update(member.name for member in desired.departed)
    return anonymize_text(text, {*names, *_declared_names(configuration)})


async def _journal_text(name: str, lines: int, hosts: Hosts) -> str:
    try:
        return await read_journal(name, lines, hosts)
    except OperationError as error:
        return str(error)


def _read_configuration(stack: str) -> str:
    """The keys of this program, without secrets. The user's own keys belong in no report."""
    printed = _run_pulumi("config", "--json", "--non-interactive", "--stack", stack)
    try:
        values = json.loads(printed)
    except ValueError:
        return printed
    ours = {key: value for key, value in values.items() if key.startswith(f"{NAMESPACE}:")}
    if CLIENTS in ours:
        ours[CLIENTS] = {"value": _without_own_texts(ours[CLIENTS].get("value", ""))}
    return json.dumps(ours, indent=2)


def _without_own_texts(clients: str) -> str:
    """The value of `clients` without commands and paths, which can have any name or a token."""
    return OWN_TEXT.sub(r'\1"left out"', clients)


def _run_pulumi(*arguments: str) -> str:
    """The output of this command of Pulumi, or its error."""
    argv = ["pulumi", *arguments]
    process = subprocess.run(argv, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    return (process.stdout if process.returncode == 0 else process.stderr).strip()


def _ssh_users(desired: Desired) -> set[str]:
    users = set()
    for target in all_logins(desired):
        users.add(target.host.user)
        if target.host.jump:
            users.add(target.host.jump.user)
    return users - {"root"}


def _declared_names(configuration: str) -> Iterator[str]:
    """All names that a configuration declares, in the form in which Pulumi prints it."""
    with suppress(ValueError, AttributeError, TypeError):
        entries = json.loads(configuration)
        values = {key.partition(":")[2]: entry.get("value", "") for key, entry in entries.items()}
        for key in NAMED:
            yield from json.loads(values.get(key) or "{}")
        yield from json.loads(values.get("certificates") or "{}").get("clients", [])
        for client in json.loads(values.get("clients") or "{}").values():
            yield from (client or {}).get("hosts") or ()


async def _show_report(options: ReportOptions, desired: Desired, hosts: Hosts) -> Answer:
    return Answer(await report_text(options.stack, options.lines, desired, hosts))


COMMAND = Subcommand(
    name="report",
    group=CommandGroup.LOOK,
    summary=(
        "print what a bug report needs, without secrets, and with other names, addresses and keys"
    ),
    example="--lines 500 --stack production",
    options=ReportOptions,
    action=OnHosts(_show_report, with_clients=True),
)
