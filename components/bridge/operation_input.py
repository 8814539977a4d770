"""Builds the stdin of CLI commands: a `Desired` whose values can be Pulumi Outputs.

CRITICAL: stacks record this JSON, and any change to the text runs the command again. Fields are
therefore named like the recorded keys, and a field that defaults to None is written only if it is
set. Each command gets only the fields that it needs, so that unrelated changes do not run it.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import Field, dataclass, fields, replace
from typing import Any, Literal

import pulumi

from etcd_cluster.common.quantities import milliseconds
from etcd_cluster.components.common.base_component import gather
from etcd_cluster.components.engine.stack_state import own_name
from etcd_cluster.components.remote.host import SshLogin, SshTarget
from etcd_cluster.config.late import is_new_machine
from etcd_cluster.config.preflight import Check
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd import paths
from etcd_cluster.preflight.downloads import download_programs
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.desired import Desired, DesiredMember, DesiredPreflight


@dataclass(frozen=True, kw_only=True)
class InputRecord:
    """The base class of the objects in the JSON input."""

    def as_dict(self) -> dict[str, Any]:
        """Return the fields to serialize. Their values can be Outputs."""
        return _written_keys(self, fields(self))


def _written_keys(record: object, known_fields: Sequence[Field[Any]]) -> dict[str, Any]:
    written = {}
    for field in known_fields:
        value = getattr(record, field.name)
        is_left_out = value is None and field.default is None
        if not is_left_out:
            written[field.name] = _json_value(value)
    return written


def _json_value(value: object) -> object:
    if isinstance(value, InputRecord):
        return value.as_dict()
    if isinstance(value, SshLogin):  # an SshTarget has more fields, which are not written
        return _written_keys(value, fields(SshLogin))
    if isinstance(value, Rotation):
        return value.model_dump(mode="json")
    if isinstance(value, list | tuple):
        return [_json_value(item) for item in value]
    return value


@dataclass(frozen=True, kw_only=True)
class FileSetInput(InputRecord):
    """A member's file set in a command's JSON input. Its values can be Pulumi Outputs."""

    release: str
    settings: pulumi.Input[str]
    credentials: pulumi.Input[str]
    restart: pulumi.Input[str]


@dataclass(frozen=True, kw_only=True)
class MemberInput(InputRecord):
    """One member in a command's JSON input: a `DesiredMember` that can contain Outputs."""

    name: str
    address: pulumi.Input[str]
    host: SshLogin
    host_identity: pulumi.Input[str]
    data_volume: bool
    revision: FileSetInput | None = None  # becomes `file_set`
    trust: pulumi.Input[str] | None = None
    rebuild: int | None = None
    first_rebuild: int | None = None
    names: Sequence[str] | None = None
    endpoint_name: str | None = None

    def without_identity(self) -> MemberInput:
        """Return a copy without the ID of the host's machine, so a command need not wait for it."""
        return replace(self, host_identity="")


@dataclass(frozen=True, kw_only=True)
class UserInput(InputRecord):
    """One etcd user in a command's JSON input: a `DesiredUser` that can contain Outputs."""

    name: str
    has_all: bool
    read: Sequence[str]
    write: Sequence[str]
    gateway: bool
    password: pulumi.Input[str] | None = None


@dataclass(frozen=True, kw_only=True)
class ClientHostInput(InputRecord):
    """One client host in a command's JSON input, where it becomes a `DesiredClientHost`."""

    name: str
    login: SshLogin
    patience: float | None = None


@dataclass(frozen=True, kw_only=True)
class ClientInput(InputRecord):
    """One client in a command's JSON input: a `DesiredClient` that can contain Outputs."""

    name: str
    kind: str
    hosts: Sequence[ClientHostInput]
    files: Mapping[str, pulumi.Input[str]]
    directory: str
    owner: str
    reload: str
    check: str
    timeout: float
    switch_to: str
    update_kubeadm_config: bool | None = None


@dataclass(frozen=True, kw_only=True)
class ClientHostsInput:
    """The fields of `DesiredInput` that are set only if clients have hosts."""

    clients: Sequence[ClientInput]
    authorities: Sequence[pulumi.Input[str]]


@dataclass(frozen=True, kw_only=True)
class LimitsInput(InputRecord):
    """The timeouts in a command's JSON input, in seconds. They become `DesiredLimits`."""

    connect: float
    observe: float
    bootstrap: float
    step: float
    whole: float


@dataclass(frozen=True, kw_only=True)
class PreflightInput(InputRecord):
    """The preflight settings in a command's JSON input. They become `DesiredPreflight`."""

    quota: int
    max_wals: int
    existing: Sequence[str]
    timed: bool
    skip: Sequence[Check]
    url: str | None = None
    release: str | None = None
    programs: Sequence[str] | None = None
    heartbeat: int | None = None


@dataclass(frozen=True, kw_only=True)
class DesiredInput(InputRecord):
    """The desired state as a command's JSON input, with Outputs. `Desired` documents the fields."""

    cluster: str
    stack: str
    client_port: int
    peer_port: int
    metrics_port: int
    limits: LimitsInput
    members: Sequence[MemberInput] = ()
    by_name: bool | None = None
    from_arguments: bool | None = None
    founder: pulumi.Input[str] | None = None  # becomes `token_prefix`
    on_leave: Literal["keep_data", "delete_data"] | None = None
    preflight: PreflightInput | None = None
    client_networks: Sequence[str] | None = None
    metrics_networks: Sequence[str] | None = None
    open_firewall: bool | None = None
    downgrade: str | None = None
    pause_after: int | None = None
    is_revoking: bool | None = None
    known_cluster: pulumi.Input[str] | None = None
    restored_cluster: str | None = None
    adopt: str | None = None
    root_tools: bool | None = None
    authentication: bool | None = None
    users: Sequence[UserInput] | None = None
    unused_password: pulumi.Input[str] | None = None
    declared: Sequence[ClientInput] | None = None
    client_authorities: Sequence[pulumi.Input[str]] | None = None
    revokes_clients: bool | None = None
    renewal: Rotation | None = None
    stamps: pulumi.Input[str] | None = None
    recovery_page: pulumi.Input[str] | None = None

    def with_client_hosts(self, hosts: ClientHostsInput | None) -> DesiredInput:
        """Return a copy with the clients that get files over SSH, or `self` for None."""
        if hosts is None:
            return self
        return replace(
            self,
            declared=hosts.clients,
            client_authorities=hosts.authorities,
            revokes_clients=bool(self.revokes_clients),  # such stacks have recorded `false`
        )

    def as_stdin(self) -> pulumi.Output[str]:
        """Return the validated JSON as a secret, because it contains the SSH private keys."""
        resolved = gather(self.as_dict())
        return pulumi.Output.secret(resolved.apply(_valid_json))


def _valid_json(desired: dict[str, Any]) -> str:
    Desired.model_validate(desired)
    return json.dumps(desired, sort_keys=True)


def common_input(spec: ClusterSpec) -> DesiredInput:
    """Return the names, ports and timeouts that every local command gets as its input."""
    return DesiredInput(
        cluster=spec.name,
        stack=own_name(),
        by_name=spec.by_name or None,
        from_arguments=(spec.from_arguments and not spec.by_name) or None,
        client_port=spec.ports.client,
        peer_port=spec.ports.peer,
        metrics_port=spec.ports.metrics,
        limits=LimitsInput(
            connect=spec.limits.connect,
            observe=spec.limits.observe,
            bootstrap=spec.limits.bootstrap,
            step=spec.limits.step,
            whole=spec.limits.whole,
        ),
    )


def input_with_networks(spec: ClusterSpec) -> DesiredInput:
    """Return `common_input` plus the allowed networks, for the preflight's firewall checks."""
    return replace(
        common_input(spec),
        client_networks=spec.networks.client or None,
        metrics_networks=spec.networks.metrics or None,
        open_firewall=spec.networks.opens_host or None,
    )


def preflight_input(spec: ClusterSpec) -> PreflightInput:
    """Return the requirements that the preflight checks on each host."""
    existing = [name for name, member in spec.members.items() if not is_new_machine(member)]
    heartbeat = milliseconds(spec.settings.heartbeat_interval)
    preflight = PreflightInput(
        quota=spec.settings.quota,
        max_wals=spec.settings.max_wals,
        existing=sorted(existing),
        timed=bool(spec.configuration.time.servers),
        skip=sorted(spec.configuration.preflight.skip),
        programs=_backup_programs(spec) or None,
        heartbeat=None if heartbeat == DesiredPreflight().heartbeat else heartbeat,
    )
    if spec.release.pushed:
        return preflight  # the upload of another release is no reason to check the hosts again
    directory = paths.RELEASES / spec.release.directory_name
    return replace(preflight, url=spec.release.url, release=str(directory))


def _backup_programs(spec: ClusterSpec) -> list[str]:
    if spec.backup is None:
        return []
    restic = spec.backup.restic
    programs = [] if restic.pushed else list(download_programs(str(restic.url)))
    return [*programs, "ssh"] if spec.backup.store.startswith("sftp:") else programs


def member_input(host: SshTarget) -> MemberInput:
    """Return the name, address and SSH settings of this host's member, as a command's input."""
    return MemberInput(
        name=host.name,
        address=host.address if host.member_address is None else host.member_address,
        host=host,
        host_identity=host.identity,
        data_volume=bool(host.data_device),
    )


async def resolve_member(host: SshTarget) -> DesiredMember | None:
    """Return the host's member with its Outputs resolved, or None if one of them is unknown."""
    member = member_input(host).without_identity()
    resolved = await gather(member.as_dict()).future()
    return DesiredMember.model_validate(resolved) if resolved else None
