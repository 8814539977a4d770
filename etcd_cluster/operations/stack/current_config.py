"""The current configuration of a stack. The record of its last run can have older values."""

import json
import os
import subprocess
from collections.abc import Mapping

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.parse import decode_config, parse
from etcd_cluster.config.schema import NAMESPACE
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.state.desired import DesiredMember, SshAccess


def read_spec(stack: str, cluster: str) -> ClusterSpec | None:
    """The configuration of this cluster; None if it cannot be read, is not valid, or is of another cluster.

    Secrets are read from a pipe, so they are never in an argument, an environment variable or a file.
    """
    argv = ["pulumi", "config", "--json", "--show-secrets", "--non-interactive", "--stack", stack]
    try:
        done = subprocess.run(argv, capture_output=True, text=True, stdin=subprocess.DEVNULL)
        return parse_spec(done.stdout, cluster) if done.returncode == 0 else None
    except (OSError, ValueError, InvalidConfigError):
        return None


def read_without_secrets(stack: str) -> Mapping[str, object]:
    """The configuration of a stack without its secrets; OperationError if it cannot be read. Needs no passphrase."""
    argv = ["pulumi", "config", "--json", "--non-interactive", "--stack", stack]
    # This variable names the file of one stack, and this may be another one.
    environment = {
        name: value for name, value in os.environ.items() if name != "PULUMI_OPTION_CONFIG_FILE"
    }
    try:
        done = subprocess.run(
            argv, capture_output=True, text=True, stdin=subprocess.DEVNULL, env=environment
        )
    except FileNotFoundError:
        raise OperationError(export.NO_PULUMI.format(stack)) from None
    if done.returncode != 0:
        raise OperationError(f"the configuration of {stack} cannot be read: {done.stderr.strip()}")
    prefix = f"{NAMESPACE}:"
    written = {
        key: one["value"]
        for key, one in json.loads(done.stdout).items()
        if one.get("value") is not None
    }
    return decode_config(
        {
            key.removeprefix(prefix): value
            for key, value in written.items()
            if key.startswith(prefix)
        }
    )


def parse_spec(printed: str, cluster: str) -> ClusterSpec | None:
    """The configuration that `pulumi config` printed; Refused if it is not valid, None if it is of another cluster."""
    prefix = f"{NAMESPACE}:"
    values = {
        key.removeprefix(prefix): one.get("value", "") for key, one in json.loads(printed).items()
    }
    if values.get("name", "").strip() != cluster:
        return None
    secrets = [
        key.removeprefix(prefix) for key, one in json.loads(printed).items() if one.get("secret")
    ]
    return parse(decode_config(values), secrets=secrets)


def with_configured_host_key(target: DesiredMember, spec: ClusterSpec) -> DesiredMember:
    """The member with the configured host key, if its address is the same.

    Without quorum, `pulumi up` is refused before it records the key of a reinstalled host.
    """
    declared = spec.members.get(target.name)
    if (
        target.data_volume
        or not isinstance(declared, SshMember)
        or str(declared.address) != str(target.address)
    ):
        return target
    return target.model_copy(
        update={"host": target.host.model_copy(update={"host_key": declared.host_key})}
    )


def configured_login(target: DesiredMember, spec: ClusterSpec) -> SshAccess:
    """The login for the host of a member, from the configuration.

    For a member that is not in the configuration any more, user and port are the recorded ones. VMs keep the recorded
    login, because Pulumi creates their key.
    """
    if target.data_volume:
        return target.host
    declared = spec.members.get(target.name)
    key, jump, now = spec.ssh.private_key, spec.ssh.jump, target.host
    if isinstance(declared, SshMember) and declared.host_key == now.host_key:
        same_machine = {
            "address": declared.login_address,
            "user": declared.user,
            "port": declared.port,
            "jump": None,
        }
        now = now.model_copy(update=same_machine)
        jump = declared.jump or jump
    former = now.jump
    if jump is not None:
        former = SshAccess(
            address=str(jump.address), port=jump.port, user=jump.user, host_key=jump.host_key
        )
    through = former.model_copy(update={"private_key": key}) if former else None
    return now.model_copy(update={"private_key": key, "jump": through})
