"""`report`: what a bug report needs, without secrets and without names and addresses of the cluster."""

import asyncio
import json
import platform
import subprocess
from collections.abc import Iterator

from etcd_cluster.config.schema import NAMESPACE
from etcd_cluster.operations.commands.report.anonymous import anonymize_text
from etcd_cluster.operations.commands.status.model import read_status
from etcd_cluster.operations.commands.status.table import status_table
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.version import VERSION

NAMED = ("hypervisors", "members")  # keys of the configuration with maps whose keys are names


async def report_text(stack: str, lines: int, desired: Desired, hosts: Hosts) -> str:
    """Versions, configuration, status with the plan, and the last lines of each journal."""
    current, configuration, pulumi = await asyncio.gather(
        read_status(desired, hosts),
        asyncio.to_thread(_configuration, stack),
        asyncio.to_thread(_printed, "pulumi", "version"),
    )
    versions = f"etcd-cluster {VERSION}, Pulumi {pulumi}, Python {platform.python_version()}, {platform.platform()}"
    parts = {"Versions": versions, "Configuration": configuration, "Status": status_table(current)}
    names = [target.name for target in desired.members]
    journals = await asyncio.gather(*(_journal(name, lines, hosts) for name in names))
    parts |= {f"Journal of {name}": journal for name, journal in zip(names, journals, strict=True)}
    text = "\n\n".join(f"## {title}\n{part.strip()}" for title, part in parts.items())
    logins = [
        login for target in desired.members for login in (target.host, target.host.jump) if login
    ]
    users = {login.user for login in logins} - {"root"}
    return anonymize_text(text, {desired.cluster, stack, *names, *users, *_names(configuration)})


async def _journal(name: str, lines: int, hosts: Hosts) -> str:
    try:
        return await hosts.run(name, Script("logs", {"LINES_ASKED": str(lines)}))
    except OperationError as error:
        return str(error)


def _configuration(stack: str) -> str:
    """The keys of this program. The user's own program may have others, which belong in no report."""
    printed = _printed(
        "pulumi", "config", "--json", "--non-interactive", "--stack", stack
    )  # without --show-secrets
    try:
        values = json.loads(printed)
    except ValueError:
        return printed
    return json.dumps(
        {key: one for key, one in values.items() if key.startswith(f"{NAMESPACE}:")}, indent=2
    )


def _printed(*argv: str) -> str:
    """The output of this command, or its error."""
    done = subprocess.run(argv, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    return (done.stdout if done.returncode == 0 else done.stderr).strip()


def _names(configuration: str) -> Iterator[str]:
    """All names that a configuration declares, in the form in which Pulumi prints it."""
    try:
        values = {
            key.partition(":")[2]: one.get("value", "")
            for key, one in json.loads(configuration).items()
        }
        for key in NAMED:
            yield from json.loads(values.get(key) or "{}")
        yield from json.loads(values.get("certificates") or "{}").get("clients", [])
    except (ValueError, AttributeError, TypeError):
        return
