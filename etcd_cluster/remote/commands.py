"""Runs scripts on hosts and uploads files to them. Only this module opens connections with pulumi-command."""

import os
import shlex
import socket
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import pulumi
import pulumi_command as command

from etcd_cluster.remote.host import JumpTarget, SshTarget

SCRIPTS = Path(__file__).parent / "scripts"
DIAL_SECONDS = 15


def connection_args(host: SshTarget) -> command.remote.ConnectionArgs:
    """The connection of pulumi-command to a host, and to its jump host if it has one. The host keys are pinned."""
    return command.remote.ConnectionArgs(
        host=host.address,
        port=float(host.port),
        user=host.user,
        host_key=host.host_key,
        private_key=host.private_key,
        dial_error_limit=host.dial_error_limit,
        per_dial_timeout=DIAL_SECONDS,
        proxy=_proxy(host, host.jump) if host.jump else None,
    )


def _proxy(host: SshTarget, jump: JumpTarget) -> command.remote.ProxyConnectionArgs:
    return command.remote.ProxyConnectionArgs(
        host=jump.address,
        port=float(jump.port),
        user=jump.user,
        host_key=jump.host_key,
        private_key=host.private_key,
        dial_error_limit=host.dial_error_limit,
        per_dial_timeout=DIAL_SECONDS,
    )


def _options(host: SshTarget, opts: pulumi.ResourceOptions) -> pulumi.ResourceOptions:
    """The options of a resource that connects to a host. If its connection cannot work, a hook reports the reason.

    pulumi-command connects to the SSH agent of its environment even if the host has a private key, and the environment
    of a plugin cannot be changed from here. Without uploads, a missing agent does no harm.
    """
    words = agent_problem(os.environ.get("SSH_AUTH_SOCK", ""))

    async def refuse(_: pulumi.ResourceHookArgs) -> None:
        raise ConnectionError(words)

    before: list[pulumi.ResourceHook | pulumi.ResourceHookFunction] = (
        [refuse] if words else [*host.before_write]
    )
    hooks = pulumi.ResourceHookBinding(before_create=before, before_update=before)
    return pulumi.ResourceOptions.merge(
        opts, pulumi.ResourceOptions(delete_before_replace=True, hooks=hooks)
    )


def agent_problem(path: str) -> str:
    """Why Pulumi cannot connect to hosts, if no SSH agent answers at this path; otherwise empty."""
    try:
        with socket.socket(socket.AF_UNIX) as agent:
            agent.settimeout(1)
            if path:
                agent.connect(path)
    except OSError as error:
        return (
            f"no SSH agent answers at {path}, the value of SSH_AUTH_SOCK ({error.strerror or error}), and without it "
            "Pulumi uploads nothing. Run 'unset SSH_AUTH_SOCK', or start an SSH agent if the hosts need its key. Then "
            "run 'pulumi up' again"
        )
    return ""


def script_text(*names: str, **values: str) -> str:
    """One script: first the values as shell variables, then `lib.sh`, then the named scripts."""
    given = (f"{name}={shlex.quote(value)}" for name, value in values.items())
    return "\n".join([*given, *((SCRIPTS / name).read_text() for name in ("lib.sh", *names))])


def shell_input(script: str, data: str) -> str:
    """The standard input of a shell: the script, which is read completely before it runs, then the script's input.

    `head` reads the script, because a shell reads a pipe byte by byte.
    """
    whole = f"{{\n{script}\n}}\n"
    return f"""exec bash --norc -c 'eval "$(head -c {len(whole.encode())})"' bash "$@"\n{whole}{data}"""


def command_line(user: str, arguments: Sequence[str]) -> str:
    """The command for the login shell of `user`: runs a script that is `sent`, as root. `~/` is the user's home."""
    sudo = "" if user == "root" else "sudo -n "
    quoted = [
        f'"$HOME"/{shlex.quote(a[2:])}' if a.startswith("~/") else shlex.quote(a) for a in arguments
    ]
    return " ".join([f"{sudo}bash -s --", *quoted])


@dataclass(frozen=True, kw_only=True)
class InstallScript:
    """A script for a host. Previews and errors print its arguments, so the arguments are short."""

    text: pulumi.Input[str]
    arguments: Sequence[pulumi.Input[str]]
    stdin: pulumi.Input[str]


def run_script(
    name: str,
    host: SshTarget,
    script: InstallScript,
    *,
    trigger: pulumi.Input[str],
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
        create=pulumi.Output.all(*script.arguments).apply(
            lambda known: command_line(host.user, known)
        ),
        stdin=pulumi.Output.all(script.text, script.stdin).apply(lambda known: shell_input(*known)),
        triggers=[trigger],
        add_previous_output_in_env=False,
        logging=command.remote.Logging.STDERR if shown else command.remote.Logging.NONE,
        opts=_options(host, opts),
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
    """Uploads a local file to a path on the host, relative to the home of its user. Another trigger repeats this."""
    return command.remote.CopyToRemote(
        name,
        connection=connection_args(host),
        source=pulumi.FileAsset(str(file)),
        remote_path=remote_path,
        triggers=[trigger],
        opts=_options(host, opts),
    )
