"""The Pulumi resources that run scripts on hosts and upload files to them.

No other module opens connections with pulumi-command.
"""

import os
import shlex
import socket
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import pulumi
import pulumi_command as command

from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.remote.host import SshLogin, SshTarget
from etcd_cluster.components.remote.shell_input import shell_input
from etcd_cluster.components.remote.stages import as_stages
from etcd_cluster.shell.arguments import quote_argument

DIAL_SECONDS = 15
# Pulumi prints the command line above its error, so keep it short: its only argument is the login
# user's home directory, which the script cannot know once it runs as root.
LOGIN_HOME = ("~/",)


def connection_args(host: SshTarget) -> command.remote.ConnectionArgs:
    """Return pulumi-command's connection to a host and its jump host, with pinned host keys."""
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
    """Add `delete_before_replace` and the hooks that run before a resource writes to a host.

    If SSH_AUTH_SOCK names an unreachable SSH agent, the hook fails with an explanation.
    pulumi-command would connect to that agent although the host has a private key, and its
    environment cannot be changed from here. The check is a hook so that a run that writes nothing
    to the host still succeeds.
    """
    problem = agent_problem(os.environ.get("SSH_AUTH_SOCK", ""))

    async def refuse(_: pulumi.ResourceHookArgs) -> None:
        raise ConnectionError(problem)

    before: list[pulumi.ResourceHook | pulumi.ResourceHookFunction]
    before = [refuse] if problem else [*host.before_write]
    hooks = pulumi.ResourceHookBinding(before_create=before, before_update=before)
    own_options = pulumi.ResourceOptions(delete_before_replace=True, hooks=hooks)
    return pulumi.ResourceOptions.merge(own_options, opts)  # a refusal precedes all other hooks


def agent_problem(path: str) -> str:
    """Return an error message if `path` is set but no SSH agent listens there, or else ""."""
    try:
        with socket.socket(socket.AF_UNIX) as agent:
            agent.settimeout(1)
            if path:
                agent.connect(path)
    except OSError as error:
        return (
            f"no SSH agent answers at {path}, the value of SSH_AUTH_SOCK "
            f"({error.strerror or error}), so Pulumi cannot upload files.\n"
            "Run in this shell:\n"
            "  unset SSH_AUTH_SOCK\n"
            f"Then run {quoted_pulumi('up')} again."
        )
    return ""


def script_text(*names: str, **values: str) -> str:
    """Return one script that sets `values` as shell variables, then runs the named scripts."""
    assignments = [f"{name}={shlex.quote(value)}" for name, value in values.items()]
    return "\n".join([*assignments, as_stages(names)])


def root_shell_line(user: str, arguments: Sequence[str]) -> str:
    """Return the command with which `user` runs a script from stdin as root, via sudo if needed."""
    sudo = "" if user == "root" else "sudo -n "
    return " ".join([f"{sudo}bash -s --", *map(quote_argument, arguments)])


@dataclass(frozen=True, kw_only=True)
class InstallScript:
    """A script to run on a host, with its arguments and its standard input.

    The arguments are set by a generated first line, which expands `~/` using LOGIN_HOME.
    """

    text: pulumi.Input[str]
    arguments: Sequence[pulumi.Input[str]]
    stdin: pulumi.Input[str]

    def shell_input(self, recorded: pulumi.Input[str]) -> pulumi.Output[str]:
        """Return the stdin that makes a remote shell run this script with its arguments and input.

        `recorded` is the previous stdin from the Pulumi state, or "". Its encoding is reused.
        """

        def with_arguments(values: list[str]) -> str:
            text, stdin, previous, *arguments = values
            quoted = " ".join(quote_argument(argument, home='"$1"') for argument in arguments)
            one_line = quoted.replace("\n", r"'$'\n''")
            return shell_input(f"set -- {one_line}\n{text}", stdin, previous)

        values = pulumi.Output.all(self.text, self.stdin, recorded, *self.arguments)
        return values.apply(with_arguments)


def run_script(
    name: str,
    host: SshTarget,
    script: InstallScript,
    *,
    trigger: pulumi.Input[str],
    recorded_input: pulumi.Input[str],
    shown: bool = False,
    opts: pulumi.ResourceOptions,
) -> command.remote.Command:
    """Declare a script that runs on a host, and reruns when it or the trigger changes.

    Changed arguments or input also rerun it. Pulumi prints its standard error on failure, or always
    if `shown` is set. Deleting the resource changes nothing on the host, because uploaded files do
    not affect the running member.
    """
    return command.remote.Command(
        name,
        connection=connection_args(host),
        create=root_shell_line(host.user, LOGIN_HOME),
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
    """Declare the upload of a local file, which is repeated when the trigger changes.

    `remote_path` is relative to the user's home directory.
    """
    return command.remote.CopyToRemote(
        name,
        connection=connection_args(host),
        source=pulumi.FileAsset(str(file)),
        remote_path=remote_path,
        triggers=[trigger],
        opts=_with_hooks(host, opts),
    )
