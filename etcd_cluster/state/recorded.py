"""Typed records for the contents of a stack's state. Pure.

There are two sources. `pulumi stack export` includes inputs, parents and timestamps, but is slow.
The engine gives a program only types and outputs. Fields that an earlier release did not write keep
their defaults, and fields that a later release added are ignored.
"""

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field, fields, replace
from typing import TYPE_CHECKING, Any, Self

from etcd_cluster.config.profile import Profile
from etcd_cluster.state.desired import Delivered

if TYPE_CHECKING:
    from _typeshed import DataclassInstance

# Types of resources
COMPONENT = "etcd-cluster:index:Cluster"  # the type of `Cluster`
LOCAL_COMMAND = "command:local:Command"
STASH = "pulumi:index:Stash"
AUTHORITY = "etcd:pki:Authority"
HYPERVISOR = "etcd:hosts:Hypervisor"
BEGUN_RUN = "etcd:cluster:Run"
# Parts of URNs. They include the parent, because users may have resources of the same type.
ROOT = "::pulumi:pulumi:Stack::"
COMMAND = "etcd:cluster:Cluster$command:local:Command::"
EXISTING_HOST = "etcd:hosts:Existing$command:local:Command::"
CLIENT_CERTIFICATE = "etcd:pki:Pki$etcd:pki:Leaf$tls:index/locallySignedCert:LocallySignedCert::"
# Name suffixes of the commands whose input is a desired state
ROLLOUT = "-rollout"
MEMBERSHIP = "-membership"
BOOTSTRAP = "-bootstrap"  # it keeps the input of its only run
VACATE = "-vacate"  # its input has one member, on an existing host
SHUTDOWN = "-lifecycle-shutdown"  # its input has one member, on the machine that exists now
LAST_BACKUP = "-last-backup"
REMOVAL = "-client-files"  # its input is not a desired state, but `ClientFiles`
BEGUN = "-run"  # not a command: it records what the latest run has begun to change
PROTECTS = "protect_data"  # one of its outputs
SAFE_DEFAULTS = "safe_defaults"  # another one, which the component has too
# A secret is an object that has this key with this value.
SIGNATURE = "4dabf18193072939515e22adb298388d"
SECRET = "1b47061264138c4ac30d75fd1eb44270"  # noqa: S105


def _known_fields[Known: DataclassInstance](
    record: type[Known], values: Mapping[str, Any]
) -> Known:
    names = {one.name for one in fields(record)}
    return record(**{name: values[name] for name in names if values.get(name) is not None})


def _json_object(text: str) -> Mapping[str, Any]:
    """Parse a JSON object, or return {}: a failed or skipped command can have recorded any text."""
    try:
        return dict(json.loads(text))
    except ValueError, TypeError:
        return {}


@dataclass(frozen=True, kw_only=True)
class RecordedMember:
    """A member in the input of a command."""

    name: str = ""
    address: str = ""
    host_identity: str = ""
    host: Mapping[str, Any] = field(default_factory=dict)  # an `SshAccess`, with plain secrets
    revision: Mapping[str, str] = field(default_factory=dict)  # a `FileSet`, under its recorded key

    @property
    def host_key(self) -> str:
        """The pinned SSH host key."""
        return str(self.host["host_key"])


@dataclass(frozen=True, kw_only=True)
class RecordedInput:
    """The parts of a recorded `Desired` that the Pulumi program needs in every run.

    Validating a complete `Desired` would be slow.
    """

    cluster: str = ""
    stack: str = ""
    founder: str = ""  # `Desired.token_prefix`
    members: Sequence[RecordedMember] = ()
    client_port: int = 0
    peer_port: int = 0
    client_networks: Sequence[str] = ()
    metrics_networks: Sequence[str] = ()
    stamps: str | None = None
    authentication: bool = False
    known_cluster: str = ""
    restored_cluster: str | None = None

    @classmethod
    def parse(cls, stdin: str) -> Self:
        """Parse the JSON input of a Pulumi command resource. Invalid JSON gives the defaults."""
        values = _json_object(stdin)
        members = [_known_fields(RecordedMember, one) for one in values.get("members", ())]
        return _known_fields(cls, {**values, "members": members})


@dataclass(frozen=True, kw_only=True)
class RolloutOutput:
    """What the rollout prints. The bootstrap prints only `cluster_id`."""

    cluster_id: str = ""
    members: Mapping[str, str] | None = None  # their IDs
    waiting: Sequence[str] | None = None  # members that wait for `pause_after`
    left_out: Sequence[str] = ()  # members whose hosts were unreachable
    # Clients of the previous CA, and clients that connected without it. Both are None if
    # the rollout did not look for them.
    refused: Sequence[str] | None = None
    accepted: Sequence[str] | None = None
    client_hosts: Mapping[str, Delivered] = field(default_factory=dict)
    # For the end of `pulumi up`: the steps, the state after them, and the number of warnings.
    done: Sequence[str] | None = None
    state: str | None = None
    warnings: int | None = None
    problems: Sequence[str] | None = None  # why the cluster needs attention
    failures: Sequence[str] | None = None  # the differences that fail a typed `converge`

    @classmethod
    def parse(cls, stdout: str) -> Self:
        """Parse the JSON that a rollout printed. Empty or invalid JSON gives the defaults."""
        values = _json_object(stdout)
        hosts = values.get("client_hosts") or {}
        delivered = {name: Delivered.model_validate(host) for name, host in hosts.items()}
        return _known_fields(cls, {**values, "client_hosts": delivered})

    def as_json(self) -> str:
        """Return the output as one line of JSON, omitting unset fields."""
        hosts = {name: host.model_dump(mode="json") for name, host in self.client_hosts.items()}
        values = asdict(replace(self, client_hosts={})) | {
            "left_out": self.left_out or None,
            "client_hosts": hosts or None,
        }
        printed = {key: value for key, value in values.items() if value is not None}
        return json.dumps(printed, sort_keys=True)


@dataclass(frozen=True, kw_only=True)
class LastRun:
    """The outputs in which a cluster's last finished run stored what the next run needs to know."""

    name: str = ""
    cluster_id: str = ""  # before 0.3.0, a user's own program may not have exported it
    ca_certificate: str = ""
    company_certificates: Sequence[str] = ()  # which clients have in their ca.crt too
    from_arguments: bool = False  # a program describes this stack cluster
    applied_configuration: str = ""  # a secret
    has_last_backup: bool = False  # a destroy starts with a backup. Recorded since 0.9.0
    setup_digest: str = ""  # of the hosts' backups and timers; a secret. Recorded since 0.10.0
    features: Mapping[str, str] | None = None  # what `compare` shows, and no promotion copies
    risks: Sequence[str] = ()
    authority_renew_days: float = 365  # releases before 0.5.0 have not recorded it
    etcd_cluster_version: str = ""
    etcd_cluster_profile: Profile | None = None
    safe_defaults: bool = False  # authentication and compaction are on unless configured
    healthy_since: Mapping[str, Mapping[str, str]] | None = None  # a `History`
    promotion_overrides: Mapping[str, str] = field(default_factory=dict)  # the reasons, by time
    authorities: Mapping[str, Any] = field(default_factory=dict)  # a `Rotation`
    # When each client's certificates expire, by the generation of their CA.
    client_copies: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    # The entries that `client_copies` had before a client was removed or got `hosts`, while
    # members trust their CA.
    removed_clients: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    certificates: Mapping[str, str] = field(default_factory=dict)  # only before 0.3.0

    @classmethod
    def parse(cls, outputs: Mapping[str, Any]) -> Self:
        """Parse the Pulumi outputs of a cluster component or a stack, ignoring unknown keys."""
        return _known_fields(cls, outputs)


@dataclass(frozen=True, kw_only=True)
class RecordedResource:
    """A resource in the state. Secrets are in plain text, or missing without the passphrase."""

    urn: str = ""  # empty: the stack does not have the resource
    type: str = ""
    outputs: Mapping[str, Any] = field(default_factory=dict)  # by the names of its provider
    # Only an export has the other fields.
    inputs: Mapping[str, Any] = field(default_factory=dict)
    id: str = ""
    parent: str = ""
    created: str = ""  # as text that sorts by time
    modified: str = ""
    protect: bool = False
    delete: bool = False  # it was replaced, and waits for its deletion
    pendingReplacement: bool = False  # noqa: N815  it was deleted, and waits for its replacement

    @property
    def name(self) -> str:
        """The resource's logical name in Pulumi, which is the last part of its URN."""
        return self.urn.rpartition("::")[2]

    @property
    def stdin(self) -> str:
        """The input with which this command last ran; empty if it never did."""
        return str(self.inputs.get("stdin") or self.outputs.get("stdin") or "")

    @property
    def stdout(self) -> str:
        """The output of this command's last run."""
        return str(self.outputs.get("stdout") or "")

    @property
    def stashed(self) -> str:
        """The text stored in this Pulumi Stash resource."""
        return str(self.outputs.get("output") or "")

    @property
    def is_vacate(self) -> bool:
        """Whether deleting this resource uninstalls etcd from an existing host."""
        return EXISTING_HOST in self.urn and self.urn.endswith(VACATE)

    def is_command(self, *endings: str) -> bool:
        """Return whether this is a cluster command whose name ends with one of `endings`."""
        return COMMAND in self.urn and self.urn.endswith(endings)


Resources = Sequence[RecordedResource]  # each parent before its children


def exported_resources(exported: Mapping[str, Any]) -> Resources:
    """Return the resources in the output of `pulumi stack export`."""
    resources = exported.get("deployment", {}).get("resources") or []
    return [_known_fields(RecordedResource, _without_secrecy(one)) for one in resources]


def engine_resources(by_urn: Mapping[str, Mapping[str, Any]]) -> Resources:
    """Convert the resources that the Pulumi engine reports by URN to RecordedResource objects."""
    return [_known_fields(RecordedResource, {**one, "urn": urn}) for urn, one in by_urn.items()]


def _without_secrecy(value: object) -> Any:  # noqa: ANN401  any JSON value
    if isinstance(value, list):
        return [_without_secrecy(item) for item in value]
    if not isinstance(value, dict):
        return value
    if value.get(SIGNATURE) == SECRET:
        return json.loads(value.get("plaintext", "null"))
    return {key: _without_secrecy(item) for key, item in value.items()}


def of_type(resources: Iterable[RecordedResource], kind: str) -> Resources:
    """Return all resources of this type."""
    return [resource for resource in resources if resource.type == kind]


def find_resource(resources: Resources, kind: str, name: str) -> RecordedResource:
    """Return the resource with this type and name, or an empty resource if there is none."""
    found = (resource for resource in of_type(resources, kind) if resource.name == name)
    return next(found, RecordedResource())


def stack_outputs(resources: Resources) -> Mapping[str, Any]:
    """Return the outputs of the root stack resource."""
    return next((resource.outputs for resource in resources if ROOT in resource.urn), {})


def rollout_output(resources: Resources, cluster: str) -> RolloutOutput:
    """Return what the cluster's last rollout printed, else its bootstrap, else an empty output."""
    commands = (
        find_resource(resources, LOCAL_COMMAND, cluster + end) for end in (ROLLOUT, BOOTSTRAP)
    )
    outputs = (RolloutOutput.parse(command.stdout) for command in commands)
    return next((output for output in outputs if output != RolloutOutput()), RolloutOutput())


def has_begun_unprotected(resources: Resources, cluster: str) -> bool:
    """Return whether the latest run, even a failed one, had `machine.protect_data: false`."""
    return begun_record(resources, cluster).get(PROTECTS) is False


def begun_record(resources: Resources, cluster: str) -> Mapping[str, Any]:
    """Return what the cluster's latest run, even a failed one, has begun to take back, or {}."""
    return find_resource(resources, BEGUN_RUN, cluster + BEGUN).outputs
