"""Parses the keys and values under which Kubernetes stores its objects in etcd. Pure.

A root is the `--etcd-prefix` of the API servers, with a trailing slash.
"""

import json
import re
from collections.abc import Iterable
from typing import NamedTuple

from etcd_cluster.keys import metadata
from etcd_cluster.keys.metadata import ObjectMetadata, OwnerReference
from etcd_cluster.state.keys import KeyValue

REGISTRY = b"/registry/"  # the default root
# The key below a root. `services` and custom resource groups have an extra path segment.
KEY = re.compile(rb"((?:(?:services|[^/]*\.[^/]*)/)?[^/]+)/(?:([^/]+)/)?([^/]+)", re.DOTALL)
CONTROLLERS_LEASE = b"leases/kube-system/kube-controller-manager"
# Kinds, identified by their path in the key.
NAMESPACES = b"namespaces"
DEFINITIONS = b"apiextensions.k8s.io/customresourcedefinitions"
ACCOUNTS = b"serviceaccounts"
CLAIMS = b"persistentvolumeclaims"
VOLUMES = b"persistentvolumes"
SERVICES = b"services/specs"
STATEFUL_SETS = b"statefulsets"
JOBS = b"jobs"
CRON_JOBS = b"cronjobs"
PODS = b"pods"
RECREATED_KINDS = (PODS, b"services/endpoints", b"endpointslices")
WORKLOADS = (
    b"deployments",
    b"replicasets",
    b"daemonsets",
    b"controllers",
    STATEFUL_SETS,
    JOBS,
    CRON_JOBS,
)
OWN_GROUPS = (b"apiextensions.k8s.io", b"apiregistration.k8s.io")
IRREGULAR_FOLDERS = {
    "Node": b"minions",
    "ReplicationController": b"controllers",
    "Endpoints": b"services/endpoints",
}
# Controllers create these two in every namespace, as soon as it exists.
DEFAULT_ACCOUNT = (ACCOUNTS, b"default")
ROOT_CERTIFICATE = (b"configmaps", b"kube-root-ca.crt")

CBOR = b"\xd9\xd9\xf7"
BEGINNINGS = (metadata.PROTOBUF, b"k8s:enc:", CBOR)
ENCRYPTION = re.compile(rb"k8s:enc:[^:]+:v\d+:[^:]*:")
TERMINATING = b"\x0a\x0bTerminating"  # the field `phase` of a namespace, in protobuf


class ObjectKey(NamedTuple):
    """The parts of the key of an object."""

    root: bytes
    kind: bytes  # its path in the key
    namespace: bytes  # empty if it has none
    name: bytes

    @property
    def resource(self) -> bytes:
        """The etcd key prefix shared by all Kubernetes objects of this kind."""
        return self.root + self.kind + b"/"

    @property
    def home(self) -> bytes:
        """The Kubernetes object's namespace, or its own name if it is a namespace."""
        return self.name if self.kind == NAMESPACES else self.namespace

    @property
    def definition(self) -> bytes:
        """The key of the object's CustomResourceDefinition; empty for a built-in kind."""
        group, _, plural = self.kind.partition(b"/")
        if b"." not in group or not plural or group in OWN_GROUPS:
            return b""
        return self.root + DEFINITIONS + b"/" + plural + b"." + group


class StoredForm(NamedTuple):
    """How Kubernetes stores objects of one kind in etcd: their encryption and API version.

    A single object in a form that the API server cannot read makes listing that kind fail.
    """

    resource: bytes
    encryption: bytes  # the provider and the name of the key; empty: they are not encrypted
    definition: bytes
    version: str  # of a custom resource that is not encrypted


class StoredObject(NamedTuple):
    """The facts that `restore-keys` needs about one Kubernetes object in a backup."""

    parts: ObjectKey
    form: StoredForm
    metadata: ObjectMetadata  # empty if it is not readable
    is_readable: bool
    is_replaced: bool  # the live object of this name has another UID
    is_transient: bool  # Kubernetes routinely deletes or recreates it
    runs_again: bool


def namespace_key(root: bytes, name: bytes) -> bytes:
    """Return the etcd key of a Namespace object."""
    return root + NAMESPACES + b"/" + name


def parse_object_key(key: bytes, roots: Iterable[bytes]) -> ObjectKey | None:
    """Parse a Kubernetes object's etcd key under the longest matching prefix, or return None."""
    for root in sorted(roots, key=len, reverse=True):
        if key.startswith(root) and (parts := KEY.fullmatch(key, len(root))):
            return ObjectKey(root, parts[1], parts[2] or b"", parts[3])
    return None


def possible_roots(key: bytes) -> list[bytes]:
    """Return the prefixes after which `key` parses as a Kubernetes object key, shortest first."""
    if not key.startswith(b"/"):
        return []
    ends = [slash.end() for slash in re.finditer(b"/", key)]
    return [key[:end] for end in ends if KEY.fullmatch(key, end)]


def is_like_object(value: bytes) -> bool:
    """Return whether an etcd value looks like a stored Kubernetes object, encrypted or not."""
    return value.startswith(BEGINNINGS) or (value.startswith(b"{") and b'"apiVersion"' in value)


def possible_owner_keys(
    owner: OwnerReference, dependent: ObjectKey, samples: Iterable[ObjectKey]
) -> list[bytes]:
    """Return the etcd keys under which the owner of a Kubernetes object could be stored.

    `samples` has one key per kind, as owner references use the singular and keys the plural.
    """
    group = owner.api_version.rpartition("/")[0].encode() + b"/"
    stem = IRREGULAR_FOLDERS.get(owner.kind, owner.kind.lower().encode()[:-1])
    keys = []
    for sample in samples:
        if sample.kind.startswith((group, stem)):
            folder = dependent.namespace + b"/" if sample.namespace else b""
            keys.append(sample.resource + folder + owner.name.encode())
    return keys


def encryption_of(value: bytes) -> bytes:
    """Return the prefix of a Kubernetes value that names its encryption key; b"" if plain."""
    beginning = ENCRYPTION.match(value)
    return beginning[0] if beginning else b""


def stored_object(parts: ObjectKey, value: bytes, live: KeyValue | None) -> StoredObject:
    """Describe a Kubernetes object from its backed-up `value` and its entry in the cluster."""
    version = ""
    if parts.definition:
        version = str(_json_field(value, "apiVersion") or "").rpartition("/")[2]
    own = metadata.read_metadata(value)
    other = metadata.read_metadata(live.value) if live else None
    is_unfinished_job = parts.kind == JOBS and not metadata.is_finished_job(value)
    return StoredObject(
        parts=parts,
        form=StoredForm(parts.resource, encryption_of(value), parts.definition, version),
        metadata=own or ObjectMetadata(),
        is_readable=own is not None,
        is_replaced=bool(own and other and own.uid != other.uid),
        is_transient=_is_transient(parts, value, own or ObjectMetadata()),
        runs_again=is_unfinished_job or parts.kind == CRON_JOBS,
    )


def _is_transient(parts: ObjectKey, value: bytes, own: ObjectMetadata) -> bool:
    owners = {owner.kind for owner in own.owners}
    if parts.kind == JOBS:
        expires = metadata.number_at(value, metadata.JOB_TIME_TO_LIVE) is not None
        return expires or "CronJob" in owners
    if parts.kind == PODS:
        return bool(owners)
    return (
        parts.kind in {*RECREATED_KINDS, b"leases"}
        or (parts.kind, parts.name) == ROOT_CERTIFICATE
        or owners == {"Pod"}
    )


def defined_versions(definition: KeyValue) -> set[str] | None:
    """Return the versions of a CustomResourceDefinition, or None if it cannot be read."""
    match _json_field(definition.value, "spec"):
        case {"versions": [*versions]}:
            return {str(version.get("name")) for version in versions if isinstance(version, dict)}
    return None


def _json_field(value: bytes, name: str) -> object:
    try:
        return json.loads(value).get(name)
    except ValueError, AttributeError, RecursionError:
        return None


def is_terminating(namespace: KeyValue) -> bool:
    """Return whether the namespace is in the Terminating phase."""
    if TERMINATING in namespace.value:
        return True
    match _json_field(namespace.value, "status"):
        case {"phase": "Terminating"}:
            return True
    return False
