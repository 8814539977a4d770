"""Runs scripts on hosts and uploads files to them.

Only this module opens connections with pulumi-command.
"""

import os
import shlex
import socket
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import pulumi
import pulumi_command as command

from etcd_cluster.remote.host import SshLogin, SshTarget
from etcd_cluster.remote.shell_input import shell_input
from etcd_cluster.shell import library
from etcd_cluster.shell.arguments import quote_argument

SCRIPTS = Path(__file__).parent / "scripts"
DIAL_SECONDS = 15
# Pulumi prints a command line above its error. So that line has only what root cannot know.
LOGIN_HOME = ("~/",)


def connection_args(host: SshTarget) -> command.remote.ConnectionArgs:
    """The connection of pulumi-command to a host and its jump host, with pinned host keys."""
    return command.remote.ConnectionArgs(
        host=host.address,
        port=float(host.port),
        user=host.user,
        host_key=host.host_key,
        private_key=host.private_key,
        dial_error_limit=host.dial_error_limit,
        per_dial_timeout=DIAL_SECONDS,
        proxy=_proxy_args(host, host.jump) if host.jump else None,
    )


def _proxy_args(host: SshTarget, jump: SshLogin) -> command.remote.ProxyConnectionArgs:
    return command.remote.ProxyConnectionArgs(
        host=jump.address,
        port=float(jump.port),
        user=jump.user,
        host_key=jump.host_key,
        private_key=jump.private_key,
        dial_error_limit=host.dial_error_limit,
        per_dial_timeout=DIAL_SECONDS,
    )


def _with_hooks(host: SshTarget, opts: pulumi.ResourceOptions) -> pulumi.ResourceOptions:
    """The options of a resource that connects to a host. A hook reports why that cannot work.

    pulumi-command connects to the SSH agent of its environment even if the host has a private key,
    and the environment of a plugin cannot be changed from here. Without uploads, a missing agent
    does no harm.
    """
    problem = agent_problem(os.environ.get("SSH_AUTH_SOCK", ""))

    async def refuse(_: pulumi.ResourceHookArgs) -> None:
        raise ConnectionError(problem)

    before: list[pulumi.ResourceHook | pulumi.ResourceHookFunction]
    before = [refuse] if problem else [*host.before_write]
    hooks = pulumi.ResourceHookBinding(before_create=before, before_update=before)
    own_options = pulumi.ResourceOptions(delete_before_replace=True, hooks=hooks)
    return pulumi.ResourceOptions.merge(opts, own_options)


def agent_problem(path: str) -> str:
    """Why Pulumi cannot connect to hosts, if no SSH agent answers at this path; otherwise empty."""
    try:
        with socket.socket(socket.AF_UNIX) as agent:
            agent.settimeout(1)
            if path:
                agent.connect(path)
    except OSError as error:
        return (
            f"no SSH agent answers at {path}, the value of SSH_AUTH_SOCK "
            f"({error.strerror or error}), and without it Pulumi uploads nothing. "
            "Run 'unset SSH_AUTH_SOCK', or start an SSH agent if the hosts need its key. "
            "Then run 'pulumi up' again"
        )
    return ""


def script_text(*names: str, **values: str) -> str:
    """One script: first the values as shell variables, then the named scripts."""
    assignments = [f"{name}={shlex.quote(value)}" for name, value in values.items()]
    files = [SCRIPTS / name for name in names]
    return "\n".join([*assignments, library.script_text("for_install", *files)])


def command_line(user: str, arguments: Sequence[str]) -> str:
    """The command for the login shell of `user`, which runs a `shell_input` as root."""
    sudo = "" if user == "root" else "sudo -n "
    return " ".join([f"{sudo}bash -s --", *map(quote_argument, arguments)])


@dataclass(frozen=True, kw_only=True)
class InstallScript:
    """A script for a host. Its first line sets its arguments, from LOGIN_HOME."""

    text: pulumi.Input[str]
    arguments: Sequence[pulumi.Input[str]]
    stdin: pulumi.Input[str]

    def shell_input(self, recorded: str) -> pulumi.Output[str]:
        """The input of its shell. `recorded` is the input that the state has, if any."""

        def with_arguments(values: list[str]) -> str:
            text, stdin, *arguments = values
            quoted = " ".join(quote_argument(argument, home='"$1"') for argument in arguments)
            one_line = quoted.replace("\n", r"'$'\n''")
            return shell_input(f"set -- {one_line}\n{text}", stdin, recorded)

        return pulumi.Output.all(self.text, self.stdin, *self.arguments).apply(with_arguments)


def run_script(
    name: str,
    host: SshTarget,
    script: InstallScript,
    *,
    trigger: pulumi.Input[str],
    recorded_input: str,
    shown: bool = False,
    opts: pulumi.ResourceOptions,
) -> command.remote.Command:
    """Runs a script on a host, and again if its text, arguments, input or trigger change.

    Pulumi prints its standard error if it fails, and with `shown` in any case.

    A delete changes nothing on the host, because uploaded files do not affect the running member.
    """
    return command.remote.Command(
        name,
        connection=connection_args(host),
        create=command_line(host.user, LOGIN_HOME),
        stdin=script.shell_input(recorded_input),
        triggers=[trigger],
        add_previous_output_in_env=False,
        logging=command.remote.Logging.STDERR if shown else command.remote.Logging.NONE,
        opts=_with_hooks(host, opts),
    )


def upload_file(
    name: str,
    host: SshTarget,
    file: Path,
    remote_path: str,
    *,
    trigger: pulumi.Input[str],
    opts: pulumi.ResourceOptions,
) -> command.remote.CopyToRemote:
    """Uploads a local file, and again if the trigger changes.

    `remote_path` is relative to the home of the user.
    """
    return command.remote.CopyToRemote(
        name,
        connection=connection_args(host),
        source=pulumi.FileAsset(str(file)),
        remote_path=remote_path,
        triggers=[trigger],
        opts=_with_hooks(host, opts),
    )
