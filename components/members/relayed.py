"""Variants of remote/commands.py for SSH connections that pulumi-command does not support.

They send the same script or file through the `relay` command. Neither resource type has a `delete`,
so switching between the types only repeats the installation.
"""

import json
import shlex
from pathlib import Path

import pulumi
import pulumi_command as command

from etcd_cluster.components.bridge.local_commands import local_command, subcommand_line
from etcd_cluster.components.bridge.operation_input import member_input
from etcd_cluster.components.common.base_component import gather
from etcd_cluster.components.remote.commands import LOGIN_HOME, InstallScript
from etcd_cluster.components.remote.host import SshTarget


def run_script(
    name: str,
    host: SshTarget,
    script: InstallScript,
    *,
    trigger: pulumi.Input[str],
    recorded_input: pulumi.Input[str],
    shown: bool = False,
    opts: pulumi.ResourceOptions,
) -> command.local.Command:
    """Run a script on a host, and again when its text, arguments, input or trigger change."""
    line = subcommand_line("relay", "--", shlex.join(LOGIN_HOME))
    return local_command(
        name,
        stdin=_request(host, shell_input=script.shell_input(recorded_input), is_shown=shown),
        create=line,
        update=line,
        triggers=[trigger],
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
) -> pulumi.Resource:
    """Upload a local file, and again when the trigger or the remote path changes."""
    return local_command(
        name,
        stdin=_request(host, file=str(file), remote_path=remote_path),
        create=subcommand_line("relay"),
        triggers=[trigger, remote_path],
        opts=_with_hooks(host, opts),
    )


def _request(host: SshTarget, **work: object) -> pulumi.Output[str]:
    """Return the `relay` command's stdin as secret JSON: the host's SSH settings and `work`."""
    member = member_input(host).without_identity().as_dict()
    request = gather({"member": member, "patience": host.patience, **work})
    return pulumi.Output.secret(request.apply(lambda known: json.dumps(known, sort_keys=True)))


def _with_hooks(host: SshTarget, opts: pulumi.ResourceOptions) -> pulumi.ResourceOptions:
    hooks = pulumi.ResourceHookBinding(
        before_create=[*host.before_write], before_update=[*host.before_write]
    )
    return pulumi.ResourceOptions.merge(pulumi.ResourceOptions(hooks=hooks), opts)
