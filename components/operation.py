"""Starts operations: a local command whose standard input is the desired state as JSON."""

import json
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pulumi
import pulumi_command as command

from etcd_cluster.components.stack_state import own_name
from etcd_cluster.config.spec import ClusterSpec, SshMember
from etcd_cluster.etcd import paths
from etcd_cluster.operations.state.authorities import Rotation
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.remote.host import JumpTarget, SshTarget

CHECKOUT = Path(__file__).resolve().parents[1]
NOTHING = "true"


def command_line(verb: str, *arguments: str) -> str:
    """The command line of an operation. It replaces the shell, because an interrupted Pulumi kills only the shell."""
    return " ".join(["exec", *_python(), verb, *arguments])


def _python() -> tuple[str, str, str]:
    """Starts operations in the folder of the Pulumi project. The path is relative: the state outlives this folder."""
    project = Path.cwd()
    if project == CHECKOUT:
        return ".venv/bin/python", "-m", "operations"
    python = Path(sys.prefix, "bin/python")
    known = python.relative_to(project) if python.is_relative_to(project) else python
    return shlex.quote(str(known)), "-m", "etcd_cluster.operations"


def access(host: SshTarget) -> dict[str, Any]:
    """The SSH access of operations to a host: the same address, user, keys and jump host as for uploads."""
    login = _login(host) | {"private_key": host.private_key}
    if host.jump is None:
        return login
    return login | {"jump": _login(host.jump) | {"private_key": host.private_key}}


def _login(host: SshTarget | JumpTarget) -> dict[str, Any]:
    return {
        "address": host.address,
        "port": host.port,
        "user": host.user,
        "host_key": host.host_key,
    }


def target(host: SshTarget) -> dict[str, Any]:
    """A member in the input of operations, without its revision."""
    return {
        "name": host.name,
        "address": host.member_address or host.address,
        "host": access(host),
        "host_identity": host.identity,
        "data_volume": bool(host.data_device),
    }


async def known_target(host: SshTarget) -> DesiredMember | None:
    """The member, for a connection from within the program; None in a preview that does not know its login yet."""
    known = await pulumi.Output.from_input(target(host) | {"host_identity": ""}).future()
    return DesiredMember.model_validate(known) if known else None


def targets(cluster: dict[str, Any], members: Sequence[dict[str, Any]]) -> pulumi.Output[str]:
    """A Desired as JSON; secret, because it has the private keys for the hosts."""

    def checked(known: dict[str, Any]) -> str:
        Desired.model_validate(known)
        return json.dumps(known, sort_keys=True)

    return pulumi.Output.secret(
        pulumi.Output.from_input({**cluster, "members": list(members)}).apply(checked)
    )


def local_command(
    name: str,
    *,
    stdin: pulumi.Input[str],
    create: pulumi.Input[str] = NOTHING,
    update: pulumi.Input[str] = NOTHING,
    delete: str | None = None,
    triggers: Sequence[pulumi.Input[str]] | None = None,
    remembers: bool = False,
    opts: pulumi.ResourceOptions | None = None,
    **inputs: Any,  # noqa: ANN401  what Command takes
) -> command.local.Command:
    """A local command. Pulumi prints its progress, and its output is one line of JSON.

    With `remembers`, it gets the output of its previous run in its environment.
    """
    return command.local.Command(
        name,
        create=create,
        update=update,
        delete=delete,
        stdin=stdin,
        triggers=list(triggers) if triggers else None,
        add_previous_output_in_env=remembers,
        logging=command.local.Logging.STDERR,
        **inputs,
        opts=pulumi.ResourceOptions.merge(opts, pulumi.ResourceOptions(delete_before_replace=True)),
    )


def cluster_input(spec: ClusterSpec) -> dict[str, Any]:
    """The fields of Desired that do not depend on a member."""
    return {
        "cluster": spec.name,
        "stack": own_name(),
        "client_port": spec.ports.client,
        "peer_port": spec.ports.peer,
        "metrics_port": spec.ports.metrics,
        "limits": {
            "connect": spec.limits.connect,
            "observe": spec.limits.observe,
            "bootstrap": spec.limits.bootstrap,
            "step": spec.limits.step,
            "whole": spec.limits.whole,
        },
    }


def network_input(spec: ClusterSpec) -> dict[str, Any]:
    """Networks that the firewall allows: only for the running cluster, so that a change does not run the guards."""
    return {
        "client_networks": list(spec.networks.client),
        "metrics_networks": list(spec.networks.metrics),
    }


def rollout_input(spec: ClusterSpec, renewal: Rotation) -> dict[str, Any]:
    """Options for changes of running members: also only for the running cluster."""
    rare: dict[str, Any] = (
        {"restored_cluster": spec.restored_cluster} if spec.restored_cluster else {}
    )
    if renewal.phase != "done":
        rare["renewal"] = renewal.model_dump(mode="json") | {"quiet": spec.limits.quiet}
    return {"downgrade": spec.release.downgrade, "pause_after": spec.pause_after, **rare}


def preflight_input(spec: ClusterSpec) -> dict[str, Any]:
    """What the preflight requires of hosts."""
    # Without a release that is uploaded: another release is no reason to check the hosts again.
    download = (
        {}
        if spec.release.pushed
        else {"url": spec.release.url, "release": str(paths.RELEASES / spec.release.store)}
    )
    return {
        "preflight": {
            "quota": spec.settings.quota,
            "max_wals": spec.settings.max_wals,
            "existing": sorted(
                name for name, one in spec.members.items() if isinstance(one, SshMember)
            ),
            **download,
            "timed": bool(spec.time_servers),
            "skip": sorted(spec.preflight.skip),
        }
    }
